# The volume for backups (docs/operate/backups.md). No kustomization lists it, so that `kubectl delete -k` keeps it.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backup
spec:
  # A restore reads it in the zone of each member.
  accessModes: [ReadWriteMany]
  # storageClassName: nfs
  resources: { requests: { storage: 10Gi } }
