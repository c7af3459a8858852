# An authority for this cluster alone, and the certificate of the nodes. Nodes read a renewed one without a restart.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: trivet-self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: trivet-ca
spec:
  isCA: true
  commonName: Trivet authority
  secretName: trivet-ca
  duration: 87600h
  # A new key would make the nodes distrust one another during a renewal.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: trivet-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: trivet
spec:
  ca: { secretName: trivet-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: trivet-node
spec:
  commonName: node.trivet
  # The first name proves membership. The others serve browsers and general gRPC clients.
  # In another namespace than `trivet`, replace the second part of the names of the Services.
  dnsNames: [node.trivet, localhost, trivet, trivet.trivet, trivet.trivet.svc, trivet.trivet.svc.cluster.local, trivet-nodes.trivet.svc]
  usages: [digital signature, server auth, client auth]
  secretName: trivet-node
  duration: 2160h
  # Earlier than the warning of the nodes, which begins 21 days before the end.
  renewBefore: 720h
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  issuerRef: { name: trivet }
