# TLS between nodes and for clients. The Secret `tls` contains tls.crt, tls.key and ca.crt, as cert-manager creates it.
# The certificate must cover master, secondary-1.secondaries, secondary-2.secondaries and so on (docs/operate/deployment.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: StatefulSet }
    patch: |-
      - op: replace
        path: /spec/template/spec/containers/0/env/0/value
        value: https
      - op: add
        path: /spec/template/spec/volumes/-
        value: { name: tls, secret: { secretName: tls } }
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: tls, mountPath: /tls, readOnly: true }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TLS_CERT_FILE, value: /tls/tls.crt }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: TLS_KEY_FILE, value: /tls/tls.key }
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: NODE_EXTRA_CA_CERTS, value: /tls/ca.crt }
      - op: add
        path: /spec/template/spec/containers/0/startupProbe/httpGet/scheme
        value: HTTPS
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme
        value: HTTPS
      - op: add
        path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme
        value: HTTPS
      - op: add
        path: /spec/template/metadata/annotations/prometheus.io~1scheme
        value: https
  # For repairs: the certificate does not cover the pod address from which the master's heartbeats come.
  - target: { kind: StatefulSet, name: secondary }
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: REPAIR_URL, value: "https://master:8080" }
  - target: { kind: CronJob, name: backup }
    patch: |-
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/0/value
        value: https
      - op: add
        path: /spec/jobTemplate/spec/template/spec/volumes/-
        value: { name: tls, secret: { secretName: tls, items: [{ key: ca.crt, path: ca.crt }] } }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/volumeMounts/-
        value: { name: tls, mountPath: /tls, readOnly: true }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env/-
        value: { name: NODE_EXTRA_CA_CERTS, value: /tls/ca.crt }
