apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: trivet
spec:
  serviceName: trivet-nodes
  # Only a default: set the number in your own kustomization. Keep the field, because `kubectl apply` resets a removed
  # one to 1.
  replicas: 3
  # The pod trivet-N runs node N.
  ordinals: { start: 1 }
  # No node is ready alone, so all must start together.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update stops a pod even while another one is down, which loses the quorum.
  updateStrategy: { type: OnDelete }
  selector:
    matchLabels: { app.kubernetes.io/name: trivet }
  template:
    metadata:
      labels: { app.kubernetes.io/name: trivet }
    spec:
      # On SIGTERM a node serves until it has left the Service, transfers its leaderships and completes the calls in flight.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      # The variables of the services would begin with TRIVET_, like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # The spread constraints ignore a drained machine, so they alone would put its node beside another one.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: trivet }
      topologySpreadConstraints:
        # For a kustomization that removes the affinity, to run more nodes than there are machines.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: { app.kubernetes.io/name: trivet }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: trivet }
      containers:
        - name: trivet
          image: trivet
          # The first three nodes create the cluster; further ones join it. After recovery.yaml, all of them join.
          # With exec, the node receives the signals.
          command: [sh, -ec]
          args:
            - |
              if [ "$TRIVET_ID" -le 3 ] && [ -z "$RECOVERED" ]; then
                set -- --found "1=trivet-1.$(DOMAIN):7401,2=trivet-2.$(DOMAIN):7401,3=trivet-3.$(DOMAIN):7401"
              else
                set -- --join "trivet-1.$(DOMAIN):7401,trivet-2.$(DOMAIN):7401,trivet-3.$(DOMAIN):7401"
              fi
              exec trivet serve "$@" --tls /etc/trivet/tls --data /var/lib/trivet/data \
                --listen "[::]:7401" --http "[::]:7501" --advertise "trivet-$(TRIVET_ID).$(DOMAIN):7401"
          env:
            - name: TRIVET_ID
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - { name: DOMAIN, value: trivet-nodes.$(NAMESPACE).svc }
            - { name: TRIVET_LOG_FORMAT, value: json }
            # For commands in the container. The certificate of a node counts as admin.
            - { name: TRIVET_ENDPOINTS, value: "localhost:7401" }
            - { name: TRIVET_CERT, value: /etc/trivet/tls }
          ports:
            - { name: grpc, containerPort: 7401 }
            - { name: http, containerPort: 7501 }
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          # No limit for the processor: a throttled leader misses its heartbeats. The node plans with the limit of
          # memory, and a pod that uses more than its request is evicted first, so keep the two equal.
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/trivet }
            - { name: tls, mountPath: /etc/trivet/tls, readOnly: true }
      # No emptyDir for /tmp, because `kubectl drain` refuses such pods. The pod of restore.yaml has one.
      volumes:
        - name: tls
          secret: { secretName: trivet-node, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: trivet
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: trivet }
