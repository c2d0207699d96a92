# Rolls the outdated nodes of the cluster in managed-cluster.yaml. Set spec.cancel to stop after the nodes in progress.
#   kubectl apply -f examples/node-operation.yaml
#   kobe node status roll-demo --follow
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: NodeOperation
metadata:
  name: roll-demo
  namespace: kobe-system
spec:
  type: Rollout
  clusterRef:
    name: demo
  maxUnavailable: 2
