# Two warm clusters for CI, each an API server of its own beside the operator. No container runtime is needed.
#   kubectl apply -n kobe-system -f examples/pool.yaml
#   kobe lease ci-small
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: ci-small
  namespace: kobe-system
spec:
  size: 2
  ttl: 1h
  backend:
    type: embedded
  cluster:
    version: v1.36.0
