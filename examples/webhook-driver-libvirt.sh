#!/usr/bin/env bash
# A driver for webhook-server.ts. The machines of cluster lab are the libvirt domains lab-*, each named like its Node.
# An offering is the size of the memory, such as 4G.
set -euo pipefail
export LC_ALL=C

case $1 in
  list)
    names=$(virsh list --all --name)
    for name in $names; do
      [[ $name == "$KOBE_CLUSTER"-* ]] || continue
      info=$(virsh dominfo "$name")
      case $(sed -n 's/^State: *//p' <<<"$info") in
        running) state=Running ;;
        'in shutdown') state=Stopping ;;
        'shut off') state=Stopped ;;
        *) state=Error ;;
      esac
      memory=$(awk '/^Max memory:/ { print $3 % 1048576 ? $3 "K" : $3 / 1048576 "G" }' <<<"$info")
      printf '{"id":"%s","name":"%s","state":"%s","settings":{"offering":"%s"}}\n' "$name" "$name" "$state" "$memory"
    done ;;
  stop)
    virsh shutdown "$2"
    until [ "$(virsh domstate "$2")" = 'shut off' ]; do sleep 1; done ;;
  change)
    virsh setmaxmem "$2" --config --size "$KOBE_OFFERING" || exit 65
    virsh setmem "$2" --config --size "$KOBE_OFFERING" || exit 65 ;;
  start) virsh start "$2" || exit 69 ;;
  validate) [[ ${KOBE_OFFERING-1G} =~ ^[1-9][0-9]*G$ ]] || echo '{"field":"offering","message":"write it like 4G"}' ;;
  *) exit 64 ;;
esac
