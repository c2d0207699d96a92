# A kubeadm cluster whose nodes restart themselves: docs/guides/restart-nodes.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: prod
  namespace: kobe-system
spec:
  connection:
    kubeconfigSecretRef:
      name: prod-kubeconfig
  provider:
    type: reboot
    reboot:
      markerFile: /var/run/reboot-required
  nodeGroups:
    - name: control
      type: control
    - name: workers
      type: worker
      maxUnavailable: 2
