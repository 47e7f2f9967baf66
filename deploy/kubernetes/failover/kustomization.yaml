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

# Create tokens.env once (docs/operate/deployment.md). The Secret's name includes a hash of its content, so changing either
# file restarts all nodes. Both files go into one Secret, so that `kubectl apply` fails if they repeat a name.
secretGenerator:
  - name: tokens
    envs: [settings.env, tokens.env]
    # The manifests set these, and would override the files. So a file must not have them either.
    literals:
      - ADVERTISE_URL=
      - DATA_DIR=
      - JOIN=
      - MEMBERS=
      - NODE_ID=
      - PORT=
      - REPLICATED_LOG_NODES=
      - REPLICATED_LOG_OPTIONAL_NODES=

# This name never changes, so the nodes reload tokens.json without a restart.
configMapGenerator:
  - name: named-tokens
    files: [tokens.json]
    options: { disableNameSuffixHash: true }

replacements:
  # These copy each token onto itself, so that `kubectl apply` fails without it, before it stops a node. To let anyone who
  # can connect read and delete the log, give the token an empty value in tokens.env, and add ALLOW_ANONYMOUS=true.
  - source: { kind: Secret, name: tokens, fieldPath: data.CLUSTER_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.CLUSTER_TOKEN] }]
  - source: { kind: Secret, name: tokens, fieldPath: data.API_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.API_TOKEN] }]
