#!/usr/bin/env bash
# Writes machine/{disk,kernel,initrd} into the working folder. Programs: KOBE_KUBERNETES and KOBE_CONTAINERS, as for cluster.sh.
set -euo pipefail
packages=linux-image-cloud-amd64,systemd-sysv,dbus,udev,kmod,iproute2,iptables,procps,apparmor,containerd,runc,libatomic1
# The mounts of the installation end with their namespace.
unshare --mount mmdebstrap --quiet --variant=minbase --include="$packages" bookworm root

mkdir -p machine root/{etc/cni/net.d,opt/cni,var/lib/kubelet}
cp -L root/vmlinuz machine/kernel
cp -L root/initrd.img machine/initrd
cp -L "$KOBE_KUBERNETES/bin/kubelet" root/usr/bin
cp -rL "$KOBE_KUBERNETES/lib/cni" root/opt/cni/bin
cp -r "$KOBE_CONTAINERS/images" root/opt/images
echo worker >root/etc/hostname
echo '127.0.0.1 localhost worker' >root/etc/hosts
: >root/etc/resolv.conf
# What the outer machine's settings for apt and its network left behind.
rm -f root/etc/apt/sources.list root/etc/apt/apt.conf.d/99*

# QEMU's user network: the outer loopback is 10.0.2.2.
cat >root/etc/systemd/network/qemu.network <<'INI'
[Match]
Name=en* eth*
[Network]
Address=10.0.2.15/24
Gateway=10.0.2.2
INI
cat >root/etc/containerd/config.toml <<'TOML'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.k8s.io/pause:3.10"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"
  options = {SystemdCgroup = true}
TOML
cat >root/etc/cni/net.d/pods.conflist <<'JSON'
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "dataDir": "/run/cni"}}]}
JSON
cat >root/var/lib/kubelet/config.yaml <<'YAML'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: systemd
imageGCHighThresholdPercent: 100 # what it removes could not be pulled again
YAML
cat >root/etc/systemd/system/kubelet.service <<'INI'
[Unit]
After=containerd.service
ConditionPathExists=/var/lib/kubelet/kubeconfig
[Service]
ExecStart=/usr/bin/kubelet --config /var/lib/kubelet/config.yaml --kubeconfig /var/lib/kubelet/kubeconfig
Restart=always
[Install]
WantedBy=multi-user.target
INI
# A shell for the test, which is much faster under emulation than SSH. Only the test's own network namespace reaches it.
printf '[Socket]\nListenStream=2000\nAccept=yes\n[Install]\nWantedBy=sockets.target\n' >root/etc/systemd/system/shell.socket
printf '[Service]\nExecStart=-/bin/bash\nStandardInput=socket\nKillMode=process\nEnvironment=HOME=/root\n' >root/etc/systemd/system/shell@.service
systemctl --quiet --root root enable systemd-networkd kubelet shell.socket
# They would take a package lock at a random time, or wait for a network that is up already.
systemctl --quiet --root root mask apt-daily{,-upgrade}.timer systemd-networkd-wait-online.service

mke2fs -q -t ext4 -d root machine/disk 6G
