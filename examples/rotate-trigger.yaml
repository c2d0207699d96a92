# Replaces the workers of the demo cluster in zone c with machines that run image v3. See docs/reference/node-operations.md#triggers.
apiVersion: v1
kind: ConfigMap
metadata:
  name: rotate-demo
  namespace: kobe-system
  labels:
    kobe.kunobi.ninja/trigger: rotate
data:
  clusterName: demo
  image: v3
  groups: workers
  zones: c
  maxSurge: "1"
