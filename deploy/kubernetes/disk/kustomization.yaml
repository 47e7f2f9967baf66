# Stores the logs on disk. Each node gets a PersistentVolumeClaim, which outlives its pod.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { kind: StatefulSet }
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: { name: DATA_DIR, value: /data }
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: { name: data, mountPath: /data }
      # The log needs no memory.
      - op: replace
        path: /spec/template/spec/containers/0/resources/requests/memory
        value: 256Mi
      # The overhead listed in SECURITY.md, plus the cache and the keys (docs/internals/storage.md).
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: 1280Mi
      - op: add
        path: /spec/volumeClaimTemplates
        value:
          - apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: { name: data }
            spec:
              accessModes: [ReadWriteOnce]
              resources: { requests: { storage: 2Gi } }
