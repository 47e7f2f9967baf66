# Read replicas, for both the fixed-master and the failover cluster. Each joins automatically, stores the log in memory
# only, counts for no quorum, and can be removed at any time.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reader
spec:
  replicas: 0
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: reader }
  template:
    metadata:
      labels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: reader, replicated-log/reads: "true" }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      volumes: [{ name: named-tokens, configMap: { name: named-tokens } }]
      containers:
        - name: node
          image: replicated-log
          # Even for the `latest` tag, so that a locally built image needs no registry.
          imagePullPolicy: IfNotPresent
          args: [secondary]
          # So that `kubectl describe pod` shows why a node has exited.
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ secretRef: { name: tokens } }]
          # Settings belong in settings.env. Each name here is also in `literals` of kustomization.yaml.
          env:
            - { name: PORT, value: "8080" }
            - { name: JOIN, value: "http://members:8080" }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # For `kubectl exec deployment/reader -- replicated-log health`, which then reports on this pod too.
            - { name: REPLICATED_LOG_NODES, value: "$(JOIN),http://localhost:8080" }
          # Keep serving until the endpoint removal has propagated; new connections arrive until then.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 30 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 2, timeoutSeconds: 2 }
          # Mount the whole directory: a `subPath` would keep the old file, and with it revoked tokens.
          volumeMounts: [{ name: named-tokens, mountPath: /tokens, readOnly: true }]
          resources:
            # Twice MAX_LOG_BYTES, plus 256 MiB. A pod that exceeds its request is evicted first, and loses its log.
            requests: { cpu: 250m, memory: 1280Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
