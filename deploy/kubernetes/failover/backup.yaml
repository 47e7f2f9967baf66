# Backs up the log every hour, for either kind of master. To enable it, apply backup-claim.yaml, and add this file to
# `resources` in kustomization.yaml (docs/operate/backups.md).
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
spec:
  schedule: "17 * * * *"
  # Stated, so that `kubectl apply` resumes the backups after a restore.
  suspend: false
  # Two runs must not share the directory.
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      # A pod that cannot start never fails, and would block all later runs. The next run continues an interrupted one.
      activeDeadlineSeconds: 3300
      template:
        metadata:
          # The network policies admit only clients.
          labels: { replicated-log/client: "true" }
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
            - name: backup
              image: replicated-log
              imagePullPolicy: IfNotPresent
              terminationMessagePolicy: FallbackToLogsOnError
              # After a restore, change the directory to /backup/2, and so on.
              args: [backup, /backup/1]
              # A cluster for streams needs this line instead (docs/operate/streams.md#backups):
              # args: [deploy/image/backup-streams.ts, /backup/streams, "24"]
              env:
                # With a fixed master, the first two variables are patched by index.
                - { name: SCHEME, value: http }
                # List every member, so that the master is among them.
                - name: REPLICATED_LOG_NODES
                  value: $(SCHEME)://node-0.nodes:8080,$(SCHEME)://node-1.nodes:8080,$(SCHEME)://node-2.nodes:8080
                - name: API_TOKEN
                  valueFrom: { secretKeyRef: { name: tokens, key: API_TOKEN, optional: true } }
              volumeMounts: [{ name: backup, mountPath: /backup }]
              resources:
                requests: { cpu: 250m, memory: 256Mi }
                limits: { memory: 1280Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
          volumes: [{ name: backup, persistentVolumeClaim: { claimName: backup } }]
