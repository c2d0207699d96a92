# The cluster of `kobe up --demo nodes`, with larger workers. Applying it changes no node; node-operation.yaml starts the rollout.
#   kubectl apply -f examples/managed-cluster.yaml
#   kobe node plan demo
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: demo
  namespace: kobe-system
spec:
  connection:
    inCluster: true
  provider:
    type: simulated
    simulated:
      configMap: machines
  nodeGroups:
    - name: control
      type: control
      selector:
        names:
          - control-1
          - control-2
          - control-3
      settings:
        offering: small
    - name: workers
      type: worker
      settings:
        offering: large
        rootDiskSizeGB: 40
      maxUnavailable: 10%
  drain:
    timeout: 5m
    onTimeout: Fail
  healthChecks:
    - name: workloads
      type: workloads
  pace:
    bakeTime: 5s
