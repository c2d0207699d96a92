#!/usr/bin/env bash
# A driver for examples/webhook-server.ts that switches the nodes of the test cluster in $CLUSTER_DIR. An offering is a memory limit.
# A node with a file `dead` in its folder is powered on and never boots; one with `deleted` is not listed.
# A created machine boots as the next free nodeN, so its name and that of its Node differ. An image is only a name,
# which pods can read from the machine's /var/lib/machine/image.
set -eu
cluster() { "$(dirname "$(realpath "$0")")/../../../../scripts/cluster/cluster.sh" "$1" "$CLUSTER_DIR" "${@:2}"; }

case $1 in
  list)
    nodes=$(cluster status)
    while read -r node state; do
      dir=$CLUSTER_DIR/$node memory=8G name=$node image=v1
      [ ! -e "$dir/deleted" ] || continue
      [ ! -s "$dir/dead" ] || state=running
      [ ! -e "$dir/memory" ] || read -r memory <"$dir/memory"
      [ ! -e "$dir/created" ] || read -r name image <"$dir/created"
      printf '{"id":"vm-%s","name":"%s","nodeName":"%s","state":"%s","settings":{"offering":"%s","image":"%s"}}\n' \
        "$node" "$name" "$node" "${state^}" "$memory" "$image"
    done <<<"$nodes" ;;
  create)
    new=$(mktemp -d "$CLUSTER_DIR/new.XXXXXX")
    chmod 755 "$new"
    echo "$2 ${KOBE_IMAGE-v1}" >"$new/created"
    mkdir -p "$new/var/lib/machine"
    echo "${KOBE_IMAGE-v1}" >"$new/var/lib/machine/image"
    echo "${KOBE_OFFERING-8G}" >"$new/memory"
    # The rename fails for a folder that is in use, so concurrent calls get different numbers.
    for n in {1..200}; do ! mv -T "$new" "$CLUSTER_DIR/node$n" 2>/dev/null || break; done
    cluster start "node$n" ;;
  terminate) cluster halt "${2#vm-}" && touch "$CLUSTER_DIR/${2#vm-}/deleted" ;;
  stop) cluster stop "${2#vm-}" ;;
  change) echo "$KOBE_OFFERING" >"$CLUSTER_DIR/${2#vm-}/memory" ;;
  start)
    dead=$CLUSTER_DIR/${2#vm-}/dead
    if [ -e "$dead" ]; then echo on >"$dead"; else cluster start "${2#vm-}"; fi ;;
  upgrade)
    dir=$CLUSTER_DIR/${2#vm-} kubelet=$CLUSTER_DIR/kubelets/$KOBE_KUBERNETES_VERSION
    [ -x "$kubelet" ] || { echo "there is no kubelet $KOBE_KUBERNETES_VERSION" >&2; exit 65; }
    pid=$(<"$dir/pid")
    grep -qzxF "$CLUSTER_DIR" "/proc/$pid/cmdline" # still the node's first process
    ln -sf "$kubelet" "$dir/kubelet"
    kill -USR2 "$pid" ;;
  validate) [[ ${KOBE_OFFERING-1G} =~ ^[1-9]G$ ]] || echo '{"field":"offering","message":"offerings are 1G to 9G"}' ;;
  *) exit 64 ;;
esac
