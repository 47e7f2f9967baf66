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
      containers:
        - name: node
          image: replicated-log
          # Even for the `latest` tag, so that a locally built image needs no registry.
          imagePullPolicy: IfNotPresent
          args: [secondary]
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ secretRef: { name: tokens } }]
          env:
            - { name: PORT, value: "8080" }
            - { name: JOIN, value: "http://members:8080" }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # For `kubectl exec deployment/reader -- replicated-log health`.
            - { name: REPLICATED_LOG_NODES, value: $(JOIN) }
          # Keep serving until the endpoint removal has propagated; new connections arrive until then.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 30 }
          livenessProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 5, timeoutSeconds: 3 }
          readinessProbe: { httpGet: { path: /readyz, port: http }, periodSeconds: 2, timeoutSeconds: 2 }
          resources:
            # Twice the master's MAX_LOG_BYTES, plus 256 MiB. A pod that exceeds its request is evicted first, and loses its log.
            requests: { cpu: 250m, memory: 1280Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
