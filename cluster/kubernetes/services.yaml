# Gives each node its name. It also leads to the survivors of an outage, which answer reads at the level `any`,
# and to a fenced cluster, which runners and operators must reach to rejoin it.
apiVersion: v1
kind: Service
metadata:
  name: trivet-nodes
spec:
  clusterIP: None
  # A node is ready only once it reaches a majority, so the others must find it earlier.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: trivet }
  ports:
    - { name: grpc, port: 7401, targetPort: grpc, appProtocol: tls }
    - { name: https, port: 7501, targetPort: http }
---
# The first address for clients. It leads only to nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: trivet
spec:
  selector: { app.kubernetes.io/name: trivet }
  ports:
    - { name: grpc, port: 7401, targetPort: grpc, appProtocol: tls }
    - { name: https, port: 7501, targetPort: http }
