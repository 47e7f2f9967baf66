# A fixed master and its secondaries: `kubectl apply -k deploy/kubernetes`. This file sets the image, the number of
# secondaries, and whether the logs are on disk. See docs/operate/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Add failover/backup.yaml for hourly backups (docs/operate/backups.md).
resources: [master.yaml, secondary.yaml, failover/reader.yaml, network.yaml, disruption.yaml]

# Scale here. The replacement below passes the number of secondaries to the master; read replicas join automatically.
replicas: [{ name: secondary, count: 2 }, { name: reader, count: 0 }]

patches:
  - target: { kind: Deployment, name: reader }
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/env/1/value
        value: http://master:8080
  - target: { kind: CronJob, name: backup }
    patch: |-
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/1/value
        value: $(SCHEME)://master:8080

# Uncomment to enable either or both components. `disk` stores each log in a PersistentVolumeClaim (DATA_DIR), and `tls`
# enables HTTPS. Read replicas cannot join with `tls`: they have no DNS name to put in a certificate.
# components: [disk, tls]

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
      - DATA_DIR=
      - JOIN=
      - NODE_EXTRA_CA_CERTS=
      - NODE_ID=
      - PORT=
      - REPAIR_URL=
      - REPLICATED_LOG_NODES=
      - SCHEME=
      - SECONDARIES=
      - SECONDARY_COUNT=
      - TLS_CERT_FILE=
      - TLS_KEY_FILE=

# This name never changes, so the nodes reload tokens.json without a restart.
configMapGenerator:
  - name: named-tokens
    files: [tokens.json]
    options: { disableNameSuffixHash: true }

replacements:
  - source: { kind: StatefulSet, name: secondary, fieldPath: spec.replicas }
    targets:
      - select: { kind: StatefulSet, name: master }
        fieldPaths: ["spec.template.spec.containers.[name=node].env.[name=SECONDARY_COUNT].value"]
  # These copy each token onto itself, so that `kubectl apply` fails without it, before it stops a node. To let anyone who
  # can connect read and delete the log, give the token an empty value in tokens.env, and add ALLOW_ANONYMOUS=true.
  - source: { kind: Secret, name: tokens, fieldPath: data.CLUSTER_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.CLUSTER_TOKEN] }]
  - source: { kind: Secret, name: tokens, fieldPath: data.API_TOKEN }
    targets: [{ select: { kind: Secret, name: tokens }, fieldPaths: [data.API_TOKEN] }]
