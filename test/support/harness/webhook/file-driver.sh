#!/usr/bin/env bash
# A driver for examples/webhook-server.ts whose machines are files in $MACHINES. Files named throttled, full-OFFERING, broken and hold cause trouble.
set -eu
shopt -s nullglob
cd "$MACHINES"
[ ! -e throttled ] || exit 75
save() { declare -p state type group zone offering disk affinity version created >"$1.new" && mv "$1.new" "$1.machine"; }
require_room() { [ ! -e "full-$offering" ] || { echo "no host has room for $offering" >&2; exit 69; }; }
configure() { offering=${KOBE_OFFERING-$offering} disk=${KOBE_ROOT_DISK_GB-$disk} affinity=${KOBE_AFFINITY_GROUPS-$affinity}; }

if [ $# = 2 ]; then
  echo "$*" >>calls
  while [ -e hold ]; do sleep 0.05; done
  [[ $1 =~ create|removeEtcdMember ]] || . "./$2.machine"
fi
case $1 in
  list)
    for file in *.machine; do
      . "./$file"
      printf '{"id":"%s","name":"%s","state":"%s","type":"%s","group":"%s","zone":"%s",' "${file%.*}"{,} "$state" "$type" "$group" "$zone"
      printf '"kubernetesVersion":"%s","createdAt":"%s",' "$version" "$created"
      printf '"settings":{"offering":"%s","rootDiskSizeGB":%s,"affinityGroups":%s}}\n' "$offering" "$disk" "$affinity"
    done ;;
  create)
    state=Running type=$KOBE_TYPE group=$KOBE_GROUP zone=$KOBE_ZONE version=${KOBE_KUBERNETES_VERSION-v1.36.3} created=$(date -u +%FT%TZ)
    configure
    require_room
    save "$2"
    echo "$type" >"$2.member" ;;
  upgradeCluster) [ ! -e broken ] || { echo "preflight failed" >&2; exit 65; } ;;
  upgrade) version=$KOBE_KUBERNETES_VERSION && save "$2" ;;
  removeEtcdMember) rm "$2.member" ;;
  stop) state=Stopped && save "$2" ;;
  change) configure && save "$2" ;;
  start)
    require_room
    state=Running && save "$2" ;;
  terminate) rm "$2.machine" ;;
  health)
    declare -A members=([etcd]= [control]=)
    serving=
    for file in *.member; do
      type=$(<"$file") state=gone
      [ ! -e "${file%.*}.machine" ] || . "./${file%.*}.machine"
      [ "$state" = Running ] && healthy=true || healthy=false
      members[$type]+=",{\"name\":\"${file%.*}\",\"machineId\":\"${file%.*}\",\"healthy\":$healthy}"
      [ "$type $state" != "control Running" ] || serving+=",\"${file%.*}\""
    done
    etcd=${members[etcd]:-${members[control]}}
    echo "{\"etcd\":[${etcd#,}],\"apiServers\":[${serving#,}]}" ;;
  *) exit 64 ;;
esac
