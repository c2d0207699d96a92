#!/bin/bash
# The first process of Kobe's node image: `kobe-node attached|detached PROGRAM ARGUMENT...`. PROGRAM is a path below /kobe.
# The container ends when one of its programs ends. An attached one also ends when its standard input closes.
# Kobe shows the last line of the standard error as the cause.
set -euo pipefail
mode=$1 program=$2
shift 2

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
    kernel/keys/{root_maxkeys=1000000,root_maxbytes=25000000}; do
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

prepare_network() {
  [ -e /sys/class/net/eth0 ] || fail "the container has no interface eth0; enable the engine's default bridge network"
  echo 1 >/proc/sys/net/ipv4/ip_forward
  iptables -t nat -A POSTROUTING -s 10.244.0.0/24 -o eth0 -j MASQUERADE ||
    fail "this machine's kernel lacks nftables with NAT; load the modules nf_tables, nft_compat and nft_chain_nat"
  mkdir /run/cni
  cat >/run/cni/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "ptp", "mtu": $(</sys/class/net/eth0/mtu),
   "ipam": {"type": "host-local", "subnet": "10.244.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
}

run_containerd() {
  cat >/run/containerd.toml <<'TOML'
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
  cni = {bin_dir = "/usr/lib/cni", conf_dir = "/run/cni"}
  registry = {config_path = "/etc/containerd/certs.d"}
TOML
  exec containerd --config /run/containerd.toml
}

# Kobe loads code at its first use, and may be upgraded while a detached node runs, so such a node runs a copy.
run_kobe() {
  local root=/kobe
  if [ "$mode" = detached ] && [ -d /kobe/dist ]; then
    root=/var/lib/kobe
    cp -r /kobe "$root"
  fi
  exec node --disable-warning=ExperimentalWarning --max-semi-space-size=4 "$root/$program" "$@"
}

trap 'exit 0' TERM INT
mkdir /var/kobe-started 2>/dev/null || fail 'the container was restarted, which loses its cluster'
protect_kernel
prepare_cgroups
prepare_network
mount --make-rshared /
tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id

declare -A names
if [ "$mode" = attached ]; then
  cat <&0 >/dev/null & # It ends when the owner is gone, even if Node.js hangs.
fi
run_containerd &>/var/log/containerd.log &
names[$!]=containerd
run_kobe "$@" 2>/var/log/kobe.log &
names[$!]=kobe
status=0
wait -n -p ended || status=$?
name=${names[$ended]:-}
[ -n "$name" ] || exit 0
# The logs are removed with the container.
tail -n 20 /var/log/*.log >&2
fail "$name exited with $status: $(tail -n 1 "/var/log/$name.log")"
