# Verifies a backup as the restore will read it. The steps in docs/operate/backups.md replace BACKUP_DIR.
apiVersion: batch/v1
kind: Job
metadata:
  name: verify-backup
  labels: { replicated-log/restore: "true" }
spec:
  # A failure needs an operator, who reads the pod's log.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: verify
          image: replicated-log
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          args: [verify, "BACKUP_DIR", --show-time]
          volumeMounts: [{ name: backup, mountPath: /backup }]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - { name: backup, persistentVolumeClaim: { claimName: backup, readOnly: true } }
