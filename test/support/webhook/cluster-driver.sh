#!/usr/bin/env bash
# A driver for examples/webhook-server.ts that switches the nodes of the test cluster in $CLUSTER_DIR. An offering is a memory limit.
# A node with a file `dead` in its folder is powered on and never boots; one with `deleted` is not listed.
set -eu
cluster() { "$(dirname "$(realpath "$0")")/../../../scripts/cluster/cluster.sh" "$1" "$CLUSTER_DIR" "${@:2}"; }

case $1 in
  list)
    nodes=$(cluster status)
    while read -r node state; do
      dir=$CLUSTER_DIR/$node memory=8G
      [ ! -e "$dir/deleted" ] || continue
      [ ! -s "$dir/dead" ] || state=running
      [ ! -e "$dir/memory" ] || read -r memory <"$dir/memory"
      printf '{"id":"vm-%s","name":"%s","state":"%s","settings":{"offering":"%s"}}\n' "$node" "$node" "${state^}" "$memory"
    done <<<"$nodes" ;;
  stop) cluster stop "${2#vm-}" ;;
  change) echo "$KOBE_OFFERING" >"$CLUSTER_DIR/${2#vm-}/memory" ;;
  start)
    dead=$CLUSTER_DIR/${2#vm-}/dead
    if [ -e "$dead" ]; then echo on >"$dead"; else cluster start "${2#vm-}"; fi ;;
  validate) [[ ${KOBE_OFFERING-1G} =~ ^[1-9]G$ ]] || echo '{"field":"offering","message":"offerings are 1G to 9G"}' ;;
  *) exit 64 ;;
esac
