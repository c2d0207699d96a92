#!/usr/bin/env bash
# The first process of a machine for kubeadm: `kubeadm-machine.sh DIR NAME NET`. The machine `control` is only the router and the load
# balancer of the API servers. A node boots with containerd and the programs of the previous minor release, and waits for kubeadm.
#
# IMPORTANT: kubeadm and privileged Jobs write all over a node, so a node has a root of its own, and the files of the outer machine are
# not mounted in it. /etc and /usr are overlays whose changes are stored in its /var. It has no disks in /dev, cannot set what belongs to
# the whole kernel through its /proc and /sys, and lacks the capabilities to load modules, set the clock or reboot.
set -euo pipefail
dir=$1 name=$2 net=$3
here=$(dirname "$(realpath "$0")")
. "$here/await.sh"
. "$here/cgroups.sh"
read -r pid _ </proc/self/stat # still the outer /proc: the number that others know it by

announce() {
  hostname "$name"
  ip link set lo up
  echo "$pid" >"$dir/$name/pid.new"
  mv "$dir/$name/pid.new" "$dir/$name/pid"
}

run_router() {
  echo 1 >/proc/sys/net/ipv4/ip_forward
  ip link add nodes address 02:00:00:00:00:02 type bridge
  ip link set nodes up
  ip address add "$net.0.2/24" dev nodes
  announce
  exec "$KOBE_NODE" "$here/balancer.ts" "$net".0.{11,12,13}
}

overlay() {
  local store=$root/var/lib/overlays/$1
  mkdir -p "$store"/{changes,work}
  mount -t overlay -o "lowerdir=$2,upperdir=$store/changes,workdir=$store/work" overlay "$root/$1"
}

mount_files() {
  local link
  mkdir -p "$root"
  mount -t tmpfs -o mode=755 tmpfs "$root"
  mkdir "$root"/{dev,etc,home,opt,outer,proc,root,run,sys,tmp,usr,var}
  chmod 1777 "$root/tmp"
  for link in bin lib lib64 sbin; do ln -s "usr/$link" "$root/$link"; done
  mount --bind "$dir/$name/var" "$root/var"
  mount -t tmpfs tmpfs "$root/run"
  overlay etc /etc
  overlay usr "$KOBE_PREVIOUS:$KOBE_KUBERNETES:$KOBE_CONTAINERS/usr:/usr"
}

mount_kernel() {
  local device setting file
  mount -t tmpfs -o mode=755 tmpfs "$root/dev"
  for device in full kmsg null random tty urandom zero; do cp -a "/dev/$device" "$root/dev"; done
  mkdir "$root"/dev/{mqueue,pts,shm}
  mount -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
  mount -t tmpfs tmpfs "$root/dev/shm"
  mount -t mqueue mqueue "$root/dev/mqueue"
  ln -s pts/ptmx "$root/dev/ptmx"
  ln -s /proc/self/fd "$root/dev/fd"
  mount -t sysfs sysfs "$root/sys"
  mount -o remount,bind,ro "$root/sys"
  mount_groups "$root/sys/fs/cgroup"
  mount -t proc proc "$root/proc"
  # The settings of the network are the node's own.
  mount --bind "$root/proc/sys/net" "$root/proc/sys/net"
  mount --rbind "$root/proc/sys" "$root/proc/sys"
  mount -o remount,bind,ro "$root/proc/sys"
  [ ! -e "$root/proc/sysrq-trigger" ] || mount --bind "$root/dev/null" "$root/proc/sysrq-trigger"
  # The kubelet finds what it would set.
  for setting in kernel/random/boot_id="$(cat /proc/sys/kernel/random/uuid)" vm/{overcommit_memory=1,panic_on_oom=0} \
    kernel/{panic=10,panic_on_oops=1} kernel/keys/{root_maxkeys=1000000,root_maxbytes=25000000}; do
    file=$root/run/$(basename "${setting%=*}")
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "$root/proc/sys/${setting%=*}"
  done
}

# put PATH: a new file from stdin. What was there may be a link, which would lead out of the node.
put() { rm -f "$root$1" && cat >"$root$1"; }

write_settings() {
  mkdir -p "$root"/etc/{cni/net.d,containerd}
  echo "$dir/$name" | md5sum | cut -c-32 | put /etc/machine-id
  printf '127.0.0.1 localhost\n%s %s\n' "$address" "$name" | put /etc/hosts
  echo "nameserver 127.0.0.1" | put /etc/resolv.conf
  put /usr/bin/systemctl <"$here/kubeadm-systemctl.sh"
  chmod +x "$root/usr/bin/systemctl"
  put /etc/containerd/config.toml <<TOML
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.k8s.io/pause:3.10"
  restrict_oom_score_adj = true # root may not lower it here
  cni = {bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d"}
TOML
  put /etc/cni/net.d/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
   "ipam": {"type": "host-local", "ranges": [[{"subnet": "$net.${name#node}.0/24"}]], "routes": [{"dst": "0.0.0.0/0"}]}}]}
JSON
}

# In the node's own root. The kubelet is started as by kubeadm's unit for systemd.
run_services() {
  cd /var/log
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries
  containerd &>>containerd.log &
  await 60 ip link set eth0 up
  ip address add "$1/24" dev eth0
  ip route add default via "${1%.*}.2"
  (
    until [ -s /var/lib/kube-proxy.conf ]; do sleep 1; done
    exec kube-proxy --kubeconfig /var/lib/kube-proxy.conf --detect-local-mode BridgeInterface --pod-bridge-interface pods \
      --conntrack-max-per-core 0 --conntrack-min 0 &>>kube-proxy.log
  ) &
  while sleep 0.5; do
    [ -e /run/kubelet.active ] || continue
    . /var/lib/kubelet/kubeadm-flags.env
    kubelet --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf --kubeconfig /etc/kubernetes/kubelet.conf \
      --config /var/lib/kubelet/config.yaml --node-ip "$1" $KUBELET_KUBEADM_ARGS &>>kubelet.log &
    echo $! >/run/kubelet.pid
    wait $! || true
    rm /run/kubelet.pid
  done
}

run_node() {
  root=$dir/$name/root address=$net.0.$((10 + ${name#node}))
  mount_files
  mount_kernel
  write_settings
  announce
  cd "$root"
  PATH=/usr/sbin:/usr/bin
  pivot_root . outer
  umount --lazy /outer
  rmdir /outer
  mount --make-rshared /
  exec env -i PATH="$PATH" HOME=/root setpriv --bounding-set -sys_module,-sys_boot,-sys_time,-sys_rawio \
    bash -ec "$(declare -f die await run_services); run_services $address" 9<&- 255<&-
}

case $name in control) run_router ;; *) run_node ;; esac
