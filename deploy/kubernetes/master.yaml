apiVersion: v1
kind: Service
metadata:
  name: master
spec:
  selector: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
  # A read-only or recovering master stays reachable: it serves reads, and rejects appends with the reason.
  publishNotReadyAddresses: true
  ports: [{ name: http, port: 8080, targetPort: http }]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: master
spec:
  serviceName: master
  # At most one master: a StatefulSet creates the replacement pod only after the old pod has terminated.
  replicas: 1
  # With OrderedReady, a pod that never became ready would not be replaced after its template is fixed.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
  template:
    metadata:
      labels: { app.kubernetes.io/name: replicated-log, app.kubernetes.io/component: master }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "8080" }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Longer than the 5 s that a node spends draining pending requests on shutdown.
      terminationGracePeriodSeconds: 10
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
          args: [master]
          # So that `kubectl describe pod` shows why a node has exited.
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{ name: http, containerPort: 8080 }]
          envFrom: [{ secretRef: { name: tokens } }]
          # Settings belong in settings.env. Each name here is also in `literals` of kustomization.yaml.
          env:
            # Must be the first variable: the `tls` component patches it to https by index.
            - { name: SCHEME, value: http }
            - { name: PORT, value: "8080" }
            - name: NODE_ID
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: SECONDARY_COUNT, value: "2" }
            - name: SECONDARIES
              value: secondary-{1..$(SECONDARY_COUNT)}=$(SCHEME)://secondary-{1..$(SECONDARY_COUNT)}.secondaries:8081
            # For `kubectl exec master-0 -- replicated-log health`.
            - { name: REPLICATED_LOG_NODES, value: "$(SCHEME)://master:8080" }
          # Building the missing indexes of a large log takes minutes, and the node does not respond until then.
          startupProbe: { httpGet: { path: /livez, port: http }, periodSeconds: 2, failureThreshold: 900 }
          # A master that cannot accept appends is not ready, but still live: a restart would not help.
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
