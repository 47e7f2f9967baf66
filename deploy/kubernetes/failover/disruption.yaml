# A drain evicts one member at a time. The next eviction waits until the previous member is ready (caught up). An
# evicted master transfers leadership first.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: replicated-log-members
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
