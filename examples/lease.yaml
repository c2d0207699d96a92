# A lease made with kubectl. The operator binds it; status.clusterName says to which cluster, status.expiresAt until when.
#   kubectl apply -f examples/lease.yaml
#   kubectl wait -n kobe-system --for=jsonpath='{.status.phase}'=Bound clusterlease/lease-0123456789ab
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterLease
metadata:
  name: lease-0123456789ab
  namespace: kobe-system
spec:
  poolRef: ci-small
  ttl: 30m
  requester:
    type: kubectl
    identity: me@example.com
