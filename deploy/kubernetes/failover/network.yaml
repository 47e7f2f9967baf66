# Clients (pods labelled replicated-log/client: "true") and the "monitoring" namespace can connect to every node.
# Members and read replicas can connect to each other.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: node
spec:
  podSelector: &nodes
    matchLabels: { app.kubernetes.io/name: replicated-log }
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [node, reader] }
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8080 }]
      from:
        - podSelector: *nodes
        - podSelector: { matchLabels: { replicated-log/client: "true" } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  egress:
    - ports: [{ port: 8080 }]
      to:
        - podSelector: *nodes
    # DNS to any destination: in some clusters the resolver is not a pod, or listens on port 5353.
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
