# A kubeadm cluster that Kobe runs in, and upgrades by Jobs: docs/guides/upgrade-kubeadm.md.
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ManagedCluster
metadata:
  name: prod
  namespace: kobe-system
spec:
  connection:
    inCluster: true
  provider:
    type: reboot
    reboot:
      upgrade:
        # Built from examples/kubeadm. The target version is the tag.
        image: registry.example.com/kubeadm-upgrade
        imagePullPolicy: Always
        checkArgs: [check]
        clusterArgs: [apply]
        args: [node]
        timeout: 15m
  # The first control node runs two Jobs.
  nodeTimeout: 45m
  hooks:
    - name: etcd-snapshot
      when: BeforeOperation
      operations: [Upgrade]
      groups: [control]
      # The image of your etcd pods.
      image: registry.k8s.io/etcd:3.6.8-0
      command: [etcdctl, snapshot, save, /host/var/lib/etcd-$(KOBE_OPERATION).db]
      env:
        ETCDCTL_CACERT: /host/etc/kubernetes/pki/etcd/ca.crt
        ETCDCTL_CERT: /host/etc/kubernetes/pki/etcd/healthcheck-client.crt
        ETCDCTL_KEY: /host/etc/kubernetes/pki/etcd/healthcheck-client.key
        ETCDCTL_ENDPOINTS: https://127.0.0.1:2379
  nodeGroups:
    - name: control
      type: control
    - name: workers
      type: worker
