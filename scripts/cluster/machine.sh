#!/usr/bin/env bash
# The first process of a machine, in namespaces of its own: `machine.sh DIR NAME NET`. It starts what runs on the control plane or on a
# node, and reaps what ends. The nodes share the kernel of this machine: what they would set for all of it is given to them as a file.
set -euo pipefail
dir=$1 name=$2 net=$3
here=$(dirname "$(realpath "$0")")
. "$here/await.sh"
. "$here/cgroups.sh"

boot() {
  local pid setting file
  read -r pid _ </proc/self/stat # still the outer /proc: the number that others know it by
  echo "$pid" >"$dir/$name/pid.new"
  hostname "$name"
  mount --make-rshared /
  mount -t proc proc /proc
  mount -t sysfs sysfs /sys
  mount_groups /sys/fs/cgroup
  mount -t tmpfs tmpfs /run
  mount --bind "$dir/$name/var" /var
  mount -t overlay -o "lowerdir=$KOBE_CONTAINERS/usr:/usr" overlay /usr
  # Its identity; and what the kubelet would set, though it belongs to the whole kernel: it finds what it wants to find.
  for setting in /etc/machine-id="$(echo "$dir/$name" | md5sum | cut -c-32)" \
    /proc/sys/kernel/random/boot_id="$(cat /proc/sys/kernel/random/uuid)" \
    /proc/sys/vm/{overcommit_memory=1,panic_on_oom=0} /proc/sys/kernel/{panic=10,panic_on_oops=1} \
    /proc/sys/kernel/keys/{root_maxkeys=1000000,root_maxbytes=25000000}; do
    file=/run/$(basename "${setting%=*}")
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "${setting%=*}"
  done
  cat /run/boot_id >>/var/log/boots
  ip link set lo up
  echo 1 >/proc/sys/net/ipv4/ip_forward
  echo 1 >/proc/sys/net/ipv4/tcp_orphan_retries # a connection to a machine that is gone would keep this network for minutes
  mv "$dir/$name/pid.new" "$dir/$name/pid"
  cd /var/log
}

### The control plane: 10.N.0.2

# The API server and etcd use the network of the outer machine: the address in the kubeconfig is 127.0.0.1, which never leads out of it.
run_control() {
  local pki=$dir/pki admin=$dir/super-admin.conf n=${net#10.}
  local etcd=http://127.0.0.1:17$n peers=http://127.0.0.1:18$n
  # Without an address of its own a bridge borrows that of a port, and changes it when that node stops.
  ip link add nodes address 02:00:00:00:00:02 type bridge
  ip link set nodes up
  ip address add "$net.0.2/24" dev nodes
  nsenter --net=/proc/self/fd/9 etcd --data-dir /var/lib/etcd --listen-client-urls "$etcd" --advertise-client-urls "$etcd" \
    --listen-peer-urls "$peers" --initial-advertise-peer-urls "$peers" --initial-cluster "default=$peers" --logger zap &>etcd.log &
  nsenter --net=/proc/self/fd/9 kube-apiserver --etcd-servers "$etcd" --secure-port "16$n" --advertise-address "$net.0.1" \
    --service-cluster-ip-range "$net.254.0/23" --authorization-mode RBAC --allow-privileged --client-ca-file "$pki/ca.crt" \
    --tls-cert-file "$pki/apiserver.crt" --tls-private-key-file "$pki/apiserver.key" --kubelet-preferred-address-types InternalIP \
    --kubelet-client-certificate "$pki/apiserver-kubelet-client.crt" --kubelet-client-key "$pki/apiserver-kubelet-client.key" \
    --service-account-issuer https://kubernetes.default.svc.cluster.local \
    --service-account-key-file "$pki/sa.pub" --service-account-signing-key-file "$pki/sa.key" \
    --requestheader-client-ca-file "$pki/front-proxy-ca.crt" --requestheader-allowed-names front-proxy-client \
    --requestheader-username-headers X-Remote-User --requestheader-group-headers X-Remote-Group \
    --requestheader-extra-headers-prefix X-Remote-Extra- \
    --proxy-client-cert-file "$pki/front-proxy-client.crt" --proxy-client-key-file "$pki/front-proxy-client.key" &>kube-apiserver.log &
  await 120 kubectl --kubeconfig "$admin" get --raw /readyz # the others end, or wait long, when they find none
  kube-controller-manager --kubeconfig "$admin" --leader-elect=false --use-service-account-credentials \
    --root-ca-file "$pki/ca.crt" --service-account-private-key-file "$pki/sa.key" \
    --cluster-signing-cert-file "$pki/ca.crt" --cluster-signing-key-file "$pki/ca.key" &>kube-controller-manager.log &
  kube-scheduler --kubeconfig "$admin" --leader-elect=false &>kube-scheduler.log &
  printf '.:53 {\n errors\n kubernetes cluster.local in-addr.arpa {\n kubeconfig %s\n ttl 5\n }\n}\n' "$admin" >/run/Corefile
  coredns -conf /run/Corefile &>coredns.log &
}

### Nodes: 10.N.0.11 and up; the pods of node3 are 10.N.3.x

run_node() {
  local address=$net.0.$((10 + $1))
  write_node_settings "$1"
  write_restart_command
  containerd --config /run/containerd.toml &>>containerd.log &
  await 60 ctr version
  await 30 ip link set eth0 up
  ip address add "$address/24" dev eth0
  ip route add default via "$net.0.2"
  start_kubelet "$address"
  trap "kill \$kubelet_pid && wait \$kubelet_pid || true; start_kubelet $address" USR2
  kube-proxy --kubeconfig "$dir/super-admin.conf" --detect-local-mode BridgeInterface --pod-bridge-interface pods \
    --conntrack-max-per-core 0 --conntrack-min 0 &>>kube-proxy.log &
}

# A link `kubelet` in the node's folder selects another build. SIGUSR2 to this first process restarts the kubelet alone.
start_kubelet() {
  PATH=$dir/$name:$PATH env kubelet --config /run/kubelet.yaml --kubeconfig "$dir/super-admin.conf" --node-ip "$1" &>>kubelet.log &
  kubelet_pid=$!
}

# The only restart command that the cluster admits (restart-policy.yaml). It ends this first process, and with it the node. It lies in
# the node's own /run, so outside of a node there is nothing to run.
write_restart_command() {
  trap 'touch /var/lib/restarting; exit' USR1
  cat >/run/end-machine <<'SH'
#!/bin/sh
[ ! -e /run/inhibit-restart ] || { cat /run/inhibit-restart >&2; exit 1; }
grep -q machine.sh /proc/1/cmdline && kill -USR1 1
SH
  chmod +x /run/end-machine
}

write_node_settings() {
  mkdir -p /run/cni /var/lib/kubelet/manifests
  echo "nameserver $net.0.2" >/run/resolv.conf
  cat >/run/containerd.toml <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.k8s.io/pause:3.10"
  restrict_oom_score_adj = true # root may not lower it here
  cni = {bin_dir = "$KOBE_KUBERNETES/lib/cni", conf_dir = "/run/cni"}
TOML
  cat >/run/cni/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
   "ipam": {"type": "host-local", "ranges": [[{"subnet": "$net.$1.0/24"}]], "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "portmap", "capabilities": {"portMappings": true}}]}
JSON
  cat >/run/kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: false}, x509: {clientCAFile: $dir/pki/ca.crt}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
clusterDNS: [$net.255.10]
clusterDomain: cluster.local
resolvConf: /run/resolv.conf
staticPodPath: /var/lib/kubelet/manifests
nodeStatusUpdateFrequency: 2s # a node that boots is Ready sooner
nodeStatusReportFrequency: 5m
volumePluginDir: /var/lib/kubelet/plugins
imageGCHighThresholdPercent: 100 # what it removes could not be pulled again
evictionHard: {memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1%}
YAML
}

boot
case $name in control) run_control ;; *) run_node "${name#node}" ;; esac
while :; do wait -n || sleep 1; done
