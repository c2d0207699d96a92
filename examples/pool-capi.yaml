# Two warm clusters from a ClusterClass. Needs Cluster API and deploy/rbac/cluster-api.yaml; see docs/guides/cluster-api.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata:
  name: ci-capi
  namespace: kobe-system
spec:
  size: 2
  ttl: 2h
  # Machines of a cloud often need more than the default of 10 minutes.
  creatingTimeout: 30m
  backend:
    type: capi
    capi:
      topology:
        class: quick-start
        classNamespace: default
        workers:
          - name: workers
            class: default-worker
            replicas: 2
  cluster:
    version: v1.34.0
