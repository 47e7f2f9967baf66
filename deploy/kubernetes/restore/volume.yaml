# Creates one node's volume, and restores a backup into it. The steps in docs/operate/backups.md replace POD,
# COMPONENT, ZONE and BACKUP_DIR.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-POD
  # As on the claims that a StatefulSet creates.
  labels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: COMPONENT }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 2Gi } }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: restore-POD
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
      # The volume is created where this pod runs, and then decides where the node runs.
      nodeSelector: { topology.kubernetes.io/zone: ZONE }
      containers:
        - name: restore
          image: replicated-log
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          args: [restore, "BACKUP_DIR", /data, --log-id, $(LOG_ID)]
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
