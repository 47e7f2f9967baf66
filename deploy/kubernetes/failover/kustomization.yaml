# Three members with automatic failover: `kubectl apply -k deploy/kubernetes/failover`. See docs/operate/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Add backup.yaml for hourly backups (docs/operate/backups.md).
resources: [node.yaml, reader.yaml, network.yaml, disruption.yaml]

# Scale here. Nodes beyond the first three join as read replicas; docs/operate/deployment.md shows how to promote them.
replicas: [{ name: node, count: 3 }, { name: reader, count: 0 }]

images: [{ name: replicated-log, newTag: latest }]

labels:
  - pairs: { app.kubernetes.io/part-of: replicated-log }

# Create tokens.env once (docs/operate/deployment.md). The Secret's name includes a hash of its content, so changing a token
# restarts all nodes.
secretGenerator:
  - name: tokens
    envs: [tokens.env]

replacements:
  # These copy each token onto itself, so that `kubectl apply` fails without it, before it stops a node. To let anyone who
  # can connect read and delete the log, give the token an empty value in tokens.env, and add ALLOW_ANONYMOUS=true.
  - source: { kind: Secret, name: tokens, fieldPath: data.CLUSTER_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.CLUSTER_TOKEN] }]
  - source: { kind: Secret, name: tokens, fieldPath: data.API_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.API_TOKEN] }]
