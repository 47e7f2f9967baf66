# Headless Service that gives each member a DNS name: node-0.nodes, node-1.nodes and so on.
apiVersion: v1
kind: Service
metadata:
  name: nodes
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
  # A member is ready only when it has caught up. The names must resolve earlier, for elections and replication.
  publishNotReadyAddresses: true
  ports: [{ name: http, port: 8080, targetPort: http }]
---
# For clients: every member serves reads and forwards appends to the master.
apiVersion: v1
kind: Service
metadata:
  name: log
spec:
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
  ports: [{ name: http, port: 8080, targetPort: http }]
---
# Selects the same pods, for nodes that join the cluster (JOIN).
apiVersion: v1
kind: Service
metadata:
  name: members
spec:
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
  ports: [{ name: http, port: 8080, targetPort: http }]
---
# For clients that read from any read replica.
apiVersion: v1
kind: Service
metadata:
  name: readers
spec:
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: reader }
  ports: [{ name: http, port: 8080, targetPort: http }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: node
spec:
  serviceName: nodes
  replicas: 3
  # Start all pods together: a new log is created only when all members respond.
  podManagementPolicy: Parallel
  # Update one member at a time; the master transfers leadership on SIGTERM. The rollout continues once the previous
  # member has been ready (caught up) for minReadySeconds, which catches a version that crashes soon after startup.
  # Without `partition`, a pod that is deleted during a rollout returns with the old template, such as the old token.
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: 0 } }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
  template:
    metadata:
      labels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # After `preStop`, a master transfers leadership (up to 3 s), then drains pending requests (up to 5 s).
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      # Two members on the same host would fail together.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: node }
      volumes: [{ name: named-tokens, configMap: { name: named-tokens } }]
      containers:
        - name: node
          image: replicated-log
          # Even for the `latest` tag, so that a locally built image needs no registry.
          imagePullPolicy: IfNotPresent
          args: [master]
          # So that `kubectl describe pod` shows why a node has exited.
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ secretRef: { name: tokens } }]
          # Settings belong in settings.env. Each name here is also in `literals` of kustomization.yaml.
          env:
            - { name: PORT, value: "8080" }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # The initial members. Additional pods join through JOIN, and advertise their own DNS names.
            - { name: MEMBERS, value: "node-{0..2}=http://node-{0..2}.nodes:8080" }
            - { name: JOIN, value: "http://members:8080" }
            - { name: ADVERTISE_URL, value: "http://$(NODE_ID).nodes:8080" }
            # For `kubectl exec node-0 -- replicated-log members`.
            - name: REPLICATED_LOG_NODES
              value: http://node-0.nodes:8080,http://node-1.nodes:8080,http://node-2.nodes:8080
            - { name: DATA_DIR, value: /data }
            # Pods that exist only after scaling up. Commands need them because either can become the master.
            - { name: REPLICATED_LOG_OPTIONAL_NODES, value: "http://node-3.nodes:8080,http://node-4.nodes:8080" }
          # Keep serving until the endpoint removal has propagated; new connections arrive until then.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          # Building the missing indexes of a large log takes minutes, and the node does not respond until then.
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 900 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          # Independent of the member's role, because a rolling update waits for every pod to be ready.
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 2, timeoutSeconds: 2 }
          # Mount the whole directory: a `subPath` would keep the old file, and with it revoked tokens.
          volumeMounts:
            - { name: named-tokens, mountPath: /tokens, readOnly: true }
            - { name: data, mountPath: /data }
          resources:
            requests: { cpu: 250m, memory: 256Mi }
            # The overhead listed in SECURITY.md, plus the cache and the keys (docs/internals/storage.md).
            limits: { memory: 1280Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 2Gi } }
