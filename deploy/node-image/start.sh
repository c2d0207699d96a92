#!/bin/bash
# start.sh INDEX [PROGRAM...] is the first process of a node. Index 0 is the member's container, and the others are the workers in it.
# It runs containerd, the kubelet, kube-proxy and each PROGRAM, and ends when one of them ends.
# Kobe shows the last line of the standard error as the cause.
#
# The container's standard input has a line with a size, a tar archive of that size with Kobe's code, and then the link to Kobe
# (src/backends/embedded/container-node/link.ts).
set -euo pipefail
index=$1
programs=(kubelet kube-proxy "${@:2}")

fail() { echo "$*" >&2 && exit 1; }

# Only the network settings are the node's own. The kubelet finds, in ordinary files, what it would set for the whole kernel.
protect_kernel() {
  local setting file
  mount --bind /proc/sys/net /proc/sys/net || fail 'the engine did not make the container privileged'
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
  mount -o remount,bind,ro /sys
  [ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger
  for setting in vm/{overcommit_memory=1,panic_on_oom=0} kernel/{panic=10,panic_on_oops=1} \
    kernel/keys/{root_maxkeys=1000000,root_maxbytes=25000000} ${BOOT_ID:+kernel/random/boot_id=$BOOT_ID}; do
    file=/run/${setting##*/}
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

# On cgroup v2, a group that has processes cannot pass its controllers on.
prepare_cgroups() {
  ! grep -qv ':/$' /proc/self/cgroup || fail 'the engine did not give the container a cgroup namespace of its own'
  [ -e /sys/fs/cgroup/cgroup.controllers ] || return 0
  mkdir /sys/fs/cgroup/init
  echo $$ >/sys/fs/cgroup/init/cgroup.procs
  sed 's/[^ ]\+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
}

# The range has the pods of all nodes, and the workers themselves.
masquerade() { iptables -t nat -A POSTROUTING -s 10.244.0.0/15 -o eth+ -j MASQUERADE; }

# Some kernels have only the older interface of iptables. The workers follow this choice, because they get a copy of /etc.
use_legacy_iptables() {
  update-alternatives --quiet --set iptables /usr/sbin/iptables-legacy &&
    update-alternatives --quiet --set ip6tables /usr/sbin/ip6tables-legacy
}

prepare_network() {
  local setting
  [ -e /sys/class/net/eth0 ] || fail "the container has no interface eth0; enable the engine's default bridge network"
  echo 1 >/proc/sys/net/ipv4/ip_forward
  # A namespace inherits this setting from the machine, where some VPNs set it to 2. The gateways of pods and workers have
  # addresses without a subnet, and would then answer no ARP request.
  for setting in /proc/sys/net/ipv4/conf/*/arp_ignore; do echo 0 >"$setting"; done
  [ "$index" != 0 ] || masquerade 2>/dev/null || { use_legacy_iptables && masquerade; } ||
    fail "this machine's kernel lacks NAT for iptables; load the modules nf_tables, nft_compat and nft_chain_nat, or iptable_nat"
  # Packets for a pod that has ended would otherwise travel back and forth.
  [ "$index" = 0 ] || ip route add unreachable "10.244.$index.0/24"
  mkdir /run/cni
  cat >/run/cni/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "mtu": $(</sys/class/net/eth0/mtu),
   "ipam": {"type": "host-local", "subnet": "10.244.$index.0/24", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}},
  {"type": "announce-pod.sh"}]}
JSON
}

run_containerd() {
  cat >/run/containerd.toml <<'TOML'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  enable_unprivileged_ports = true
  enable_unprivileged_icmp = true
  cni = {bin_dir = "/usr/lib/cni", conf_dir = "/run/cni"}
  registry = {config_path = "/etc/containerd/certs.d"}
TOML
  # The daemon's own proxies apply where neither Kobe's environment nor the client's configuration has any.
  local name own
  if [ -z "${HTTP_PROXY:-}${HTTPS_PROXY:-}${http_proxy:-}${https_proxy:-}" ]; then
    for name in HTTP_PROXY HTTPS_PROXY NO_PROXY; do
      own=ENGINE_$name
      [ -z "${!own:-}" ] || export "$name=${!own}"
    done
  fi
  exec containerd --config /run/containerd.toml
}

# Nothing writes to the pipe, so reading it is a sleep that needs no process.
await_file() { until [ -e "$1" ]; do read -r -t 0.02 <>/run/silence || true; done; }

# Kobe writes a program's arguments when it is time to start it.
run_program() {
  local args
  if [ "$1" = kubelet ]; then
    await_file /run/containerd/containerd.sock
    ctr --namespace=k8s.io images import /usr/share/pause.tar
  fi
  await_file "/run/kobe/$1.args"
  cd /run/kobe
  [ ! -e "$1.rules" ] || iptables-restore --wait --noflush "$1.rules"
  mapfile -t args <"$1.args"
  # The proxy variables are only for containerd's pulls.
  exec env -i PATH=/usr/sbin:/usr/bin "$1" "${args[@]}"
}

# The timeouts end a container whose Kobe has vanished before the link is up.
run_kobe() {
  local size
  read -r -t 60 size || fail 'Kobe sent no code'
  mkdir /var/lib/kobe
  timeout 300 head -c "$size" | tar --extract --ignore-zeros --no-same-owner -C /var/lib/kobe
  exec node --max-semi-space-size=4 /var/lib/kobe/dist/container-node/main.js
}

trap 'exit 0' TERM INT
[ "$index" != 0 ] || mkdir /var/kobe-started 2>/dev/null || fail 'the container was restarted, which loses its cluster'
# Newer engines start containers with a soft limit of 1,024 files, which pods would inherit.
ulimit -Sn 1048576 2>/dev/null || ulimit -Sn hard
protect_kernel
prepare_cgroups
prepare_network
mount --make-rshared /
[ "$index" != 0 ] || tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
mkfifo /run/silence

declare -A names
run_containerd &>>/var/log/containerd.log &
names[$!]=containerd
for name in "${programs[@]}"; do
  run_program "$name" &>>"/var/log/$name.log" &
  names[$!]=$name
done
if [ "$index" = 0 ]; then
  run_kobe <&0 2>/var/log/kobe.log &
  names[$!]=kobe
fi
status=0
wait -n -p ended || status=$?
name=${names[$ended]}
[ "$name$status" != kobe0 ] || exit 0
# The logs are removed with the container.
tail -n 20 /var/log/*.log >&2
[ "$status" != 137 ] || fail "$name was killed, perhaps for lack of memory"
# A Go program prints a stack trace or its help after the cause.
log=/var/log/$name.log
fail "$name exited with $status: $(grep -aE '^(panic|fatal error|Error): |^F[0-9]{4} ' "$log" | tail -n 1 || grep -a . "$log" | tail -n 1)"
