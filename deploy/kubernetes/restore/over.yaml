# Checks the existing volume of one stopped node, or restores /backup/clean over it. The steps in docs/operate/backups.md
# replace STEP, POD and OPTION.
apiVersion: batch/v1
kind: Job
metadata:
  name: STEP-POD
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
        - name: restore
          image: replicated-log
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          args: [restore, /backup/clean, /data, --over, "OPTION"]
          # Stored in the cluster, so that a repeated step uses the same log id.
          envFrom: [{ configMapRef: { name: restore } }]
          volumeMounts: [{ name: backup, mountPath: /backup }, { name: data, mountPath: /data }]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
      volumes:
        - { name: backup, persistentVolumeClaim: { claimName: backup, readOnly: true } }
        - { name: data, persistentVolumeClaim: { claimName: data-POD } }
