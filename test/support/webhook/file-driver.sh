#!/usr/bin/env bash
# A driver for examples/webhook-server.ts whose machines are files in $MACHINES. Files named throttled, full-OFFERING and hold cause trouble.
set -eu
shopt -s nullglob
cd "$MACHINES"
[ ! -e throttled ] || exit 75
save() { declare -p state type group zone offering disk affinity >"$1.new" && mv "$1.new" "$1.machine"; }
configure() { offering=${KOBE_OFFERING-$offering} disk=${KOBE_ROOT_DISK_GB-$disk} affinity=${KOBE_AFFINITY_GROUPS-$affinity}; }

if [ $# = 2 ]; then
  echo "$*" >>calls
  while [ -e hold ]; do sleep 0.05; done
  [ "$1" = create ] || . "./$2.machine"
fi
case $1 in
  list)
    for file in *.machine; do
      . "./$file"
      printf '{"id":"%s","name":"%s","state":"%s","type":"%s","group":"%s","zone":"%s",' "${file%.*}"{,} "$state" "$type" "$group" "$zone"
      printf '"settings":{"offering":"%s","rootDiskSizeGB":%s,"affinityGroups":%s}}\n' "$offering" "$disk" "$affinity"
    done ;;
  create) state=Running type=$KOBE_TYPE group=$KOBE_GROUP zone=$KOBE_ZONE && configure && save "$2" ;;
  stop) state=Stopped && save "$2" ;;
  change) configure && save "$2" ;;
  start)
    [ ! -e "full-$offering" ] || { echo "no host has room for $offering" >&2; exit 69; }
    state=Running && save "$2" ;;
  terminate) rm "$2.machine" ;;
  health)
    declare -A members=([etcd]= [control]=)
    serving=
    for file in *.machine; do
      . "./$file"
      [ "$state" = Running ] && healthy=true || healthy=false
      members[$type]+=",{\"name\":\"${file%.*}\",\"machineId\":\"${file%.*}\",\"healthy\":$healthy}"
      [ "$type $state" != "control Running" ] || serving+=",\"${file%.*}\""
    done
    etcd=${members[etcd]:-${members[control]}}
    echo "{\"etcd\":[${etcd#,}],\"apiServers\":[${serving#,}]}" ;;
  *) exit 64 ;;
esac
