# Three nodes with TLS and authentication. Needs Kubernetes 1.28 and cert-manager. See docs/operate/deploy.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - certificates.yaml
  - services.yaml
  - nodes.yaml
  - backup.yaml
  - restore.yaml
images:
  - name: trivet
    newTag: 0.7.0
