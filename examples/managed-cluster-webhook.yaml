# A kubeadm cluster whose machines your own service switches: docs/guides/webhook-provider.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: lab
  namespace: kobe-system
spec:
  connection:
    kubeconfigSecretRef:
      name: lab-kubeconfig
  provider:
    type: webhook
    webhook:
      url: https://machines.example.com:8470
      secretRef:
        name: lab-webhook
        key: secret
  nodeGroups:
    - name: control
      type: control
    - name: workers
      type: worker
      maxUnavailable: 2
