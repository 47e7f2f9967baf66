# Headless Service that gives each secondary a DNS name: secondary-1.secondaries, secondary-2.secondaries and so on.
apiVersion: v1
kind: Service
metadata:
  name: secondaries
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary }
  # A secondary is ready only when it has caught up, and the master needs this name to replicate to it.
  publishNotReadyAddresses: true
  ports: [{ name: http, port: 8081, targetPort: http }]
---
# For clients that read from any secondary or read replica.
apiVersion: v1
kind: Service
metadata:
  name: readers
spec:
  selector: { app.kubernetes.io/name: replicated-log, replicated-log/reads: "true" }
  ports: [{ name: http, port: 8081, targetPort: http }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: secondary
spec:
  serviceName: secondaries
  replicas: 2
  ordinals: { start: 1 }
  # Start all pods together: without a quorum the master does not replicate, so the first pod would never become ready.
  podManagementPolicy: Parallel
  # A rollout continues once the previous secondary has been ready (caught up) for this long, which catches a version
  # that crashes soon after startup.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary }
  template:
    metadata:
      labels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: secondary, replicated-log/reads: "true" }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8081" }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Longer than `preStop` plus the 5 s that a node spends draining pending requests on shutdown.
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: replicated-log }
      volumes: [{ name: named-tokens, configMap: { name: named-tokens } }]
      containers:
        - name: node
          image: replicated-log
          # Even for the `latest` tag, so that a locally built image needs no registry.
          imagePullPolicy: IfNotPresent
          args: [secondary]
          # So that `kubectl describe pod` shows why a node has exited.
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{ name: http, containerPort: 8081 }]
          envFrom: [{ secretRef: { name: tokens } }]
          # Settings belong in settings.env. Each name here is also in `literals` of kustomization.yaml.
          env:
            # Must be the first variable: the `tls` component patches it to https by index.
            - { name: SCHEME, value: http }
            - { name: PORT, value: "8081" }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # For `kubectl exec secondary-1 -- replicated-log health`: the master knows the other secondaries.
            - { name: REPLICATED_LOG_NODES, value: "$(SCHEME)://master:8080,$(SCHEME)://$(NODE_ID).secondaries:8081" }
          # Keep serving until the endpoint removal has propagated; new connections arrive until then.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          # Building the missing indexes of a large log takes minutes, and the node does not respond until then.
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 900 }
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
