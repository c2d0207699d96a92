#!/bin/sh
# Upgrades the drained node that it runs on. `apply` is the step that a cluster needs once, `node` that of every node.
# Both may be repeated. KUBEADM_FLAGS has further flags for both.
set -eu

on_node() { nsenter -t 1 -m -- "$@"; }

# A program that is running cannot be overwritten, only replaced. The old one is kept for a rollback.
install_program() {
  path=/host$(on_node sh -c "command -v $1")
  cmp -s "/upgrade/$1" "$path" || cp -p "$path" "$path.old"
  cp "/upgrade/$1" "$path.new"
  mv "$path.new" "$path"
}

install_program kubeadm
case $1 in
  apply)
    on_node kubeadm upgrade apply "$KOBE_KUBERNETES_VERSION" --yes ${KUBEADM_FLAGS:-}
    ;;
  node)
    on_node kubeadm upgrade node ${KUBEADM_FLAGS:-}
    install_program kubelet
    on_node systemctl daemon-reload
    on_node systemctl restart kubelet
    ;;
  *)
    echo "usage: upgrade.sh apply|node" >&2
    exit 2
    ;;
esac
