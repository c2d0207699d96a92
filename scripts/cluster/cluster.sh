#!/usr/bin/env bash
# What clusters.ts asks for, seen from outside of the machines: `cluster.sh up|machines|start|stop|down|status DIR ...`.
#
# Each machine (control, node1, node2, ...) is a set of namespaces with a first process of its own (machine.sh). When that process
# ends, the kernel ends the others, and with them go their mounts, interfaces and packet filter rules. So a machine is found and ended
# by its control groups, and a cluster's interface is told by its address, which is made from the name of its folder: whatever was
# interrupted, `down` finds it.
#
# A machine boots with the memory limit in the file DIR/NAME/memory, such as 2G, if there is one.
#
# Programs: KOBE_KUBERNETES (a release) and KOBE_CONTAINERS (Debian); the store of images that all nodes begin with: KOBE_IMAGES.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
. "$here/await.sh"
. "$here/cgroups.sh"

### Machines

# Groups are in the order in which the machine joined them: who is in any is in the first.
processes() {
  local group
  read -r group 2>/dev/null <"$dir/$1/cgroups" && cat "$group"/{,init/}cgroup.procs 2>/dev/null
}
runs() { [ -n "$(processes "$1")" ]; }
first() { cat "$dir/$1/pid"; } # the first process of a machine, as seen from outside
is_booted() { [ -s "$dir/$1/pid" ] && runs "$1"; }
in_control() { nsenter --target "$(first control)" --net "$@"; }

launch() {
  local name=$1
  mkdir -p "$dir/$name/var"/{lib,log,tmp}
  ln -sfn /run "$dir/$name/var/run"
  rm -f "$dir/$name"/{pid,var/lib/restarting}
  (
    join_groups "$id-$name" "$dir/$name/memory" >"$dir/$name/cgroups"
    exec 9</proc/self/ns/net # for what is to use the network of this machine
    exec setsid unshare --cgroup "$BASH" -ec '. "$0"; leave_root "$1"; exec "${@:2}"' "$here/cgroups.sh" "$(head -1 "$dir/$name/cgroups")" \
      unshare --fork --pid --mount --net --uts --ipc "$BASH" "$here/${first_process:-machine.sh}" "$dir" "$name" "$net" \
      </dev/null >>"$dir/$name/log" 2>&1 8>&-
  ) &
  await 30 is_booted "$name"
}

halt() {
  local group
  [ -e "$dir/$1/cgroups" ] || return 0
  await 120 is_ended "$1"
  while read -r group; do await 30 remove_group "$group"; done <"$dir/$1/cgroups"
  rm -f "$dir/$1"/{pid,cgroups}
}
is_ended() {
  local pids
  pids=$(processes "$1") || true
  [ -z "$pids" ] || { kill -KILL $pids; return 1; }
}
remove_group() { [ ! -e "$1" ] || find "$1" -depth -type d -exec rmdir {} +; }

### The network: 10.N.0.0/16; N, and with it the ports on 127.0.0.1, belong to who can make the interface clusterN

claim() {
  ! ip address | grep -q "inet 10\.$1\." || return 1
  [ -z "$(ss -Hltn "sport = :16$1 or sport = :17$1 or sport = :18$1")" ] || return 1
  ip link add "cluster$1" address "$mac" type veth peer name "outside$1" 2>/dev/null
}
interface() { ip -o link | sed -n "s/^[0-9]*: \(cluster[0-9]*\)@.* $mac .*/\1/p"; }

# link_machine: 10.N.0.1 is this machine, 10.N.0.2 the control plane, which is also the router between all
link_machine() {
  await 30 in_control ip route get "$net.0.1"
  ip link set "outside${net#10.}" netns "$(first control)"
  in_control ip link set "outside${net#10.}" master nodes up
  ip address add "$net.0.1/24" dev "$id"
  ip link set "$id" up
  # Stays when the cluster is gone, so that what still asks for its addresses is refused here and never leaves this machine.
  ip route replace unreachable "$net.0.0/16" metric 4000000
  ip route add "$net.0.0/16" via "$net.0.2"
}

### Commands

prepare() {
  local n
  ! { [ -e "$dir/ready" ] && runs control; } || die "it is up already"
  trap 'trap "" INT TERM; echo "cluster: interrupted, cleaning up" >&2; clean; exit 130' INT TERM
  clean # what an interrupted one left
  for n in {201..250} none; do ! claim "$n" || break; done
  [ "$n" != none ] || die "all networks from 10.201.0.0/16 to 10.250.0.0/16 are in use"
  use_net "10.$n"
  echo "$net" >"$dir/net"
  echo "$KOBE_KUBERNETES" >"$dir/programs"
  cp -al "$KOBE_IMAGES" "$dir/images" 2>/dev/null || { rm -rf "$dir/images" && cp -a "$KOBE_IMAGES" "$dir/images"; }
}

# Machines on which kubeadm can make a cluster. They cannot be stopped and started.
machines() {
  local first_process=kubeadm-machine.sh n
  prepare
  launch control
  link_machine
  for n in $(seq "$1"); do boot_node "node$n"; done
  in_control ip route add "$net.254.0/23" via "$net.0.11"
}

up() {
  local nodes=$1 n
  prepare
  make_credentials &>"$dir/kubeadm.log" || die "kubeadm could not make the certificates: see $dir/kubeadm.log"
  launch control
  link_machine
  for n in $(seq "$nodes"); do boot_node "node$n"; done
  in_control ip route add "$net.254.0/23" via "$net.0.11" # services are reached from outside by way of the first node
  export KUBECONFIG=$dir/kubeconfig
  await 120 kubectl get --raw /readyz
  await 30 eval 'dns_service | kubectl apply -f -'
  await 30 kubectl apply -f "$here/restart-policy.yaml"
  for n in $(seq "$nodes"); do await 120 kubectl wait --for=condition=Ready "node/node$n"; done
  await 60 kubectl get serviceaccount default
  touch "$dir/ready"
}

make_credentials() {
  local api=(--cert-dir "$dir/pki" --kubernetes-version "$(kubeadm version -o short)" --apiserver-advertise-address "$net.0.1")
  kubeadm init phase certs all "${api[@]}" --service-cidr "$net.254.0/23" --apiserver-cert-extra-sans 127.0.0.1
  kubeadm init phase kubeconfig super-admin "${api[@]}" --apiserver-bind-port "16${net#10.}" --kubeconfig-dir "$dir"
  sed "s/$net.0.1:/127.0.0.1:/" "$dir/super-admin.conf" >"$dir/kubeconfig"
  chmod 600 "$dir/kubeconfig"
}

dns_service() {
  cat <<YAML
apiVersion: v1
kind: Service
metadata: {name: kube-dns, namespace: kube-system}
spec: {clusterIP: $net.255.10, ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: kube-dns, namespace: kube-system, labels: {kubernetes.io/service-name: kube-dns}}
addressType: IPv4
endpoints: [{addresses: [$net.0.2]}]
ports: [{name: dns, port: 53, protocol: UDP}, {name: dns-tcp, port: 53, protocol: TCP}]
YAML
}

boot_node() {
  local store=$dir/$1/var/lib/containerd
  if [ ! -e "$store" ]; then
    # Files that containerd never changes are shared, its databases are copied.
    mkdir -p "$dir/$1/var/lib"
    cp -al "$dir/images" "$store.new"
    find "$store.new" -name '*.db' -exec cp {} {}.new \; -exec mv {}.new {} \;
    mv "$store.new" "$store"
  fi
  launch "$1"
  in_control ip link delete "$1" 2>/dev/null || true
  # A node keeps its MAC address across boots, as a real machine does. Its neighbours could miss a change and keep sending to the old one.
  in_control ip link add "$1" type veth peer name eth0 address "$(printf '02:00:00:00:01:%02x' "${1#node}")" netns "$(first "$1")"
  in_control ip link set "$1" master nodes up
  in_control ip route replace "$net.${1#node}.0/24" via "$net.0.$((10 + ${1#node}))"
}

start() {
  runs control || die "the cluster is not up"
  ! runs "$1" || die "$1 runs already"
  halt "$1" # a node that ended by itself leaves its control groups
  boot_node "$1"
}

stop() {
  runs "$1" || die "$1 does not run"
  halt "$1"
}

status() {
  local machine
  [ -e "$dir/ready" ] && runs control || { echo "not up"; return 1; }
  for machine in "$dir"/node*/; do
    machine=$(basename "$machine")
    echo "$machine $(runs "$machine" && echo running || echo stopped)"
  done
}

clean() {
  local machine link
  for machine in "$dir"/node*/ "$dir"/control/; do [ ! -d "$machine" ] || halt "$(basename "$machine")"; done
  for link in $(interface); do ip link delete "$link"; done
  find "$dir" -mindepth 1 -maxdepth 1 ! -name owner -exec rm -rf --one-file-system {} +
}

down() { clean && rm -rf "$dir"; }

use_net() { net=$1 id=cluster${1#10.}; }

command=$1 dir=$2
shift 2
# One at a time for each cluster; a folder that `down` removed meanwhile is another one.
while :; do
  mkdir -p "$dir"
  exec 8<"$dir"
  [ "$command" = status ] || flock --timeout 180 8 || die "another command has been at work on this cluster for 3 minutes"
  [ ! "$dir" -ef /proc/self/fd/8 ] || break
done
mac=$(printf '%s' "$dir" | md5sum | sed 's/^\(..\)\(..\)\(..\)\(..\)\(..\).*/02:\1:\2:\3:\4:\5/')
[ ! -e "$dir/net" ] || use_net "$(cat "$dir/net")"
# A node that starts later runs the release that its cluster began with.
[ "$command" != start ] || [ ! -e "$dir/programs" ] || KOBE_KUBERNETES=$(cat "$dir/programs")
PATH=$KOBE_KUBERNETES/bin:$PATH
"$command" "$@"
