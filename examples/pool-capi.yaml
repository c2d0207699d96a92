# Two warm clusters from a ClusterClass. Needs Cluster API and two files of deploy/rbac; see docs/guides/cluster-api.md.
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
      namespacePerMember: true
      clusterNetwork:
        pods: { cidrBlocks: [192.168.0.0/16] }
        services: { cidrBlocks: [10.128.0.0/12] }
      topology:
        class: quick-start
        classNamespace: default
        workers:
          - name: workers
            class: default-worker
            replicas: 2
  cluster:
    version: v1.34.0
  # Nodes become Ready only with a network plugin. Leave this out if your ClusterClass installs one.
  addons:
    - name: network
      url: https://raw.githubusercontent.com/projectcalico/calico/v3.31.3/manifests/calico.yaml
