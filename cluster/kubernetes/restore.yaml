# The template of a pod for restores and drills: see docs/operate/deploy.md. It is a suspended CronJob, so that it gets
# the image of your kustomization, and runs only after `kubectl create job --from`.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: trivet-restore
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        metadata:
          labels: { app.kubernetes.io/name: trivet-restore }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: restore
              image: trivet
              # A forgotten pod ends, and so releases the volume for the nightly job.
              command: [sh, -c, "trap exit TERM; sleep 12h & wait"]
              env:
                - { name: TRIVET_ENDPOINTS, value: "trivet:7401" }
                # The certificate of a node counts as admin.
                - { name: TRIVET_CERT, value: /etc/trivet/tls }
              # A drill runs a node of its own.
              resources:
                requests: { cpu: 250m, memory: 2Gi }
                limits: { memory: 2Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                # Writable, because the restore of a recent moment begins with another backup.
                - { name: backups, mountPath: /var/backups/trivet }
                - { name: tls, mountPath: /etc/trivet/tls, readOnly: true }
                - { name: tmp, mountPath: /tmp }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: trivet-backups }
            - name: tls
              secret: { secretName: trivet-node, defaultMode: 0440 }
            - { name: tmp, emptyDir: {} }
