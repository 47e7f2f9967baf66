# A drain evicts one node at a time, including the master. The next eviction waits until the previous node is ready
# (caught up).
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: replicated-log
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log }
    # Read replicas can be evicted at any time.
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: NotIn, values: [reader] }
