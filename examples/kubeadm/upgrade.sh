#!/bin/sh
# Upgrades the drained node that it runs on. `apply` is the step that a cluster needs once, `node` that of every node.
# Both may be repeated. KUBEADM_FLAGS has further flags for both.
# `check` fails if the upgrade would harm this control node. MAY_DROP lists the flags and variables that it may lose.
set -eu

image=$(dirname "$0")
host=${HOST_ROOT:-/host}
# Flatcar has its programs in /opt/bin.
PATH=$PATH:/opt/bin

on_node() { nsenter -t 1 -m -- "$@"; }
fail() { echo "$*" >&2; exit 1; }

path_of() {
  on_node sh -c "command -v $1" || fail "the node has no $1 in $PATH: set PATH in upgrade.env"
}

# A program that is running cannot be overwritten, only replaced. The old one is kept for a rollback.
install_program() {
  path=$host$(path_of "$1")
  cmp -s "$image/$1" "$path" || cp -p "$path" "$path.old"
  cp "$image/$1" "$path.new"
  mv "$path.new" "$path"
}

# Reads a unified diff of manifests, and prints the flags and proxy variables that it removes or changes. Values may be secret.
# It leaves out etcd, which only kubeadm 1.38 and later show, and as if each member were the first of a new cluster.
dropped_in_diff() {
  awk '
    /^--- / { file = $2; next }
    /^[-+]/ && file !~ /etcd\.yaml$/ {
      line = substr($0, 2)
      sub(/^[ \t]*(- +)?/, "", line)
      gsub(/["\047]/, "", line)
      if (line ~ /^--/ || tolower(line) ~ /^name: .*_proxy$/) count[file " " line] += /^-/ ? 1 : -1
    }
    END {
      for (key in count) if (count[key] > 0) { sub(/^[^ ]* (name: )?/, "", key); sub(/=.*/, "", key); print key }
    }'
}

# Prints those of etcd's flags that neither kubeadm nor the configuration sets.
dropped_from_etcd() {
  own='name|data-dir|snapshot-count|feature-gates|(listen|advertise|initial)-.*|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth)'
  own="$own|experimental-initial-corrupt-check|(experimental-)?watch-progress-notify-interval"
  for flag in $(sed -n 's/^ *- *["'\'']*--\([a-z0-9-]*\).*/\1/p' "$etcd" | grep -Evx "$own"); do
    sed -n '/^etcd:/,/^[a-z]/p' "$host$config" | grep -Eq " (name: $flag\$|$flag:)" || echo "--$flag"
  done
}

etcd_version() { sed -n 's|.*/etcd:v*\([0-9]*\.[0-9]*\.[0-9]*\).*|\1|p'; }

# etcd goes one minor version at a time, and only from a patch release that is prepared for it.
check_etcd_step() {
  images=$(on_node "$kubeadm" config images list --config "$config")
  from=$(etcd_version <"$etcd")
  to=$(echo "$images" | etcd_version)
  [ -n "$from" ] && [ -n "$to" ] || fail "cannot tell the versions of etcd: add --etcd-upgrade=false to KUBEADM_FLAGS"
  case ${from%.*}-${to%.*} in
    "${to%.*}-${to%.*}" | 3.4-3.5) return ;;
    3.5-3.6) first=26 ;;
    3.6-3.7) first=11 ;;
    *) fail "kubeadm would take etcd from $from to $to, which is no step that this script knows to be safe" ;;
  esac
  [ "${from##*.}" -ge $first ] ||
    fail "kubeadm would take etcd from $from to $to, which needs ${from%.*}.$first or later: upgrade etcd to that first"
}

check() {
  path_of kubelet >/dev/null
  path_of kubectl >/dev/null
  kubeadm=$(path_of kubeadm).check
  config=$kubeadm.yaml
  etcd=$host/etc/kubernetes/manifests/etcd.yaml
  trap 'rm -f "$host$kubeadm" "$host$config"' EXIT
  cp "$image/kubeadm" "$host$kubeadm"
  changes=$(on_node "$kubeadm" upgrade diff "$KOBE_KUBERNETES_VERSION")
  dropped=$(echo "$changes" | dropped_in_diff)
  case ${KUBEADM_FLAGS:-} in *--etcd-upgrade=false*) etcd= ;; esac
  if [ -f "$etcd" ]; then
    stored=$(on_node kubectl --kubeconfig /etc/kubernetes/admin.conf -n kube-system get configmap kubeadm-config \
      -o 'jsonpath={.data.ClusterConfiguration}')
    (umask 077; echo "$stored" | sed "s/^kubernetesVersion:.*/kubernetesVersion: $KOBE_KUBERNETES_VERSION/" >"$host$config")
    check_etcd_step
    dropped="$dropped $(dropped_from_etcd)"
  fi
  lost=
  for name in $(printf '%s\n' $dropped | sort -u); do
    case " ${MAY_DROP:-} " in *" $name "*) ;; *) lost="$lost $name" ;; esac
  done
  [ -z "$lost" ] ||
    fail "kubeadm would drop or change$lost. Put flags into the ConfigMap kubeadm-config and variables into upgrade.env, or list them in MAY_DROP"
}

case ${1:-} in
  check)
    check
    ;;
  apply)
    install_program kubeadm
    on_node kubeadm upgrade apply "$KOBE_KUBERNETES_VERSION" --yes ${KUBEADM_FLAGS:-}
    ;;
  node)
    install_program kubeadm
    on_node kubeadm upgrade node ${KUBEADM_FLAGS:-}
    install_program kubelet
    on_node systemctl daemon-reload
    on_node systemctl restart kubelet
    ;;
  *)
    echo "usage: upgrade.sh check|apply|node" >&2
    exit 2
    ;;
esac
