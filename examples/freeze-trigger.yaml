# While this ConfigMap exists, Kobe starts work on no further node of the demo cluster. See docs/reference/node-operations.md#triggers.
apiVersion: v1
kind: ConfigMap
metadata:
  name: freeze-demo
  namespace: kobe-system
  labels:
    kobe.kunobi.ninja/trigger: freeze
data:
  clusterName: demo
  reason: checkout latency is up
