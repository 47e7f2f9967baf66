# Clients (pods labelled replicated-log/client: "true") and the "monitoring" namespace can connect to every node. The
# master can connect to the other nodes, and they can connect to the master. Secondaries can connect to each other.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: master
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8080 }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: replicated-log }
            matchExpressions:
              - { key: app.kubernetes.io/component, operator: In, values: [secondary, reader] }
        - podSelector: { matchLabels: { replicated-log/client: "true" } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  egress:
    - ports: [{ port: 8081 }]
      to:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary }
    - ports: [{ port: 8080 }]
      to:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: reader }
    # DNS to any destination: in some clusters the resolver is not a pod, or listens on port 5353.
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: secondary
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary }
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8081 }]
      from:
        - podSelector: &master
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
        - podSelector: &secondaries
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary }
        - podSelector: { matchLabels: { replicated-log/client: "true" } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  egress:
    # A secondary repairs a damaged segment from the master, or else from another secondary.
    - ports: [{ port: 8080 }]
      to: [{ podSelector: *master }]
    - ports: [{ port: 8081 }]
      to: [{ podSelector: *secondaries }]
    # DNS, as above.
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: reader
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: reader }
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{ port: 8080 }]
      from:
        - podSelector: &master
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
        - podSelector: { matchLabels: { replicated-log/client: "true" } }
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }
  egress:
    - ports: [{ port: 8080 }]
      to: [{ podSelector: *master }]
    # DNS, as above.
    - ports: [{ port: 53, protocol: UDP }, { port: 53 }, { port: 5353, protocol: UDP }, { port: 5353 }]
