# A backup every night. It needs the secret trivet-backup with a token of the role backup: see docs/operate/deploy.md.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: trivet-backup
spec:
  schedule: "17 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 4
      # A job that cannot start must not block the one of the next night.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          labels: { app.kubernetes.io/name: trivet-backup }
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
            - name: backup
              image: trivet
              # The history is kept until the next run, so that it only has to store the changes. Backups are removed
              # after 30 days, as soon as no newer one needs them.
              args: [backup, /var/backups/trivet/nightly, --hold, 25h, --keep, 30d, --token-file, /etc/trivet/backup/token]
              env:
                - { name: TRIVET_ENDPOINTS, value: "trivet:7401" }
                - { name: TRIVET_CA, value: /etc/trivet/tls/ca.crt }
              resources:
                requests: { cpu: 250m, memory: 256Mi }
                limits: { memory: 1Gi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /var/backups/trivet }
                - { name: token, mountPath: /etc/trivet/backup, readOnly: true }
                - { name: authority, mountPath: /etc/trivet/tls, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: trivet-backups }
            - name: token
              secret: { secretName: trivet-backup, defaultMode: 0440 }
            # Without the key of the nodes, which would make the job an admin.
            - name: authority
              secret:
                secretName: trivet-node
                items: [{ key: ca.crt, path: ca.crt }]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: trivet-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    # With --keep, up to four backups of all rows, and the changes of 45 days.
    requests: { storage: 50Gi }
