# A Kubernetes cluster in Apache CloudStack. See docs/reference/cloudstack.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: cks
  namespace: kobe-system
spec:
  connection:
    kubeconfigSecretRef: { name: cks-kubeconfig }
  provider:
    type: cloudstack
    cloudstack:
      url: https://cloud.example.com/client/api
      clusterId: 11111111-2222-3333-4444-555555555555
      secretRef: { name: cloudstack } # api-key, secret-key
      ssh:
        secretRef: { name: cks-ssh } # ssh-privatekey, known_hosts
      configuration:
        cloud.kubernetes.cluster.update.node.timeout: 1800
        cloud.kubernetes.cluster.node.drain.timeout: 300
  nodeGroups:
    - { name: etcd, type: etcd }
    - { name: control, type: control }
    - { name: workers, type: worker }
