# Makes a job of the backup CronJob wait for `kubectl exec` (docs/operate/backups.md). The job keeps the CronJob's image,
# token, list of nodes, CA, claim, and the label that the network policies admit.
spec:
  activeDeadlineSeconds: null
  template:
    spec:
      containers:
        - name: backup
          # The first process of a container ignores SIGTERM unless it has a handler.
          args: [-e, "process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 60_000)"]
