#!/usr/bin/env bash
# A machine with a container engine of its own.
#   machine.sh run DIR ENGINE FILES FOLDER...   runs it until the standard input closes, and prints a line when the engine answers
#   machine.sh enter DIR COMMAND...             runs a command in it
#
# IMPORTANT: its root is an overlay of FILES, and it sees only the given FOLDERs of the outer machine, so it reaches none of that machine's
# sockets. Its network has no uplink, /dev has no disks, and /proc/sys is read-only except for the network.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
. "$here/../cluster/await.sh"
. "$here/../cluster/cgroups.sh"
command=$1 dir=$2
shift 2
root=$dir/root
# A build of the node image first fetches the programs, so one without a mirror of its own fails before it asks any default source.
# Docker uses its legacy builder unless a command asks for BuildKit, so that the tests cover both.
inside=(/usr/bin/env -i PATH=/work/bin:/usr/sbin:/usr/bin HOME=/root KOBE_KUBERNETES_MIRROR=/no-mirror "TERM=${TERM:-dumb}"
  DOCKER_BUILDKIT=0 setpriv --bounding-set -sys_module,-sys_boot,-sys_time,-sys_rawio)

run() {
  local group status=0
  (
    join_groups "$(basename "$dir")" "$dir/memory" >"$dir/cgroups"
    if [ -d /sys/fs/cgroup/unified ]; then
      group=/sys/fs/cgroup/unified/$(basename "$dir")
      echo "$group" >>"$dir/cgroups"
      mkdir "$group"
      echo "$BASHPID" >"$group/cgroup.procs"
    fi
    exec unshare --cgroup "$BASH" "$0" isolate "$dir" "$@"
  ) || status=$?
  while read -r group; do await 30 find "$group" -depth -type d -exec rmdir {} +; done <"$dir/cgroups"
  rm -rf --one-file-system "$dir"
  return "$status"
}

isolate() {
  leave_root "$(head -1 "$dir/cgroups")"
  exec unshare --fork --pid --mount --net --uts --ipc "$BASH" "$0" boot "$dir" "$@"
}

# overlay FOLDER TARGET: changes end with the machine
overlay() {
  local store
  store=$(mktemp -d -p "$dir")
  mkdir "$store"/{changes,work}
  mount --mkdir -t overlay -o "lowerdir=$1,upperdir=$store/changes,workdir=$store/work" overlay "$2"
}

mount_files() {
  local folder
  mkdir -p "$dir"/{lib,work}
  overlay "$1" "$root"
  mkdir "$root"/{outer,work}
  mount --bind "$dir/lib" "$root/var/lib"
  mount --bind "$dir/work" "$root/work"
  mount -t tmpfs tmpfs "$root/run"
  for folder in "${@:2}"; do overlay "$folder" "$root$folder"; done
}

mount_kernel() {
  mount -t tmpfs -o mode=755 tmpfs "$root/dev"
  cp -a /dev/{fd,full,kmsg,null,random,stderr,stdin,stdout,tty,urandom,zero} "$root/dev"
  mount --mkdir -t devpts -o newinstance,ptmxmode=666 devpts "$root/dev/pts"
  mount --mkdir -t tmpfs tmpfs "$root/dev/shm"
  ln -s pts/ptmx "$root/dev/ptmx"
  mount -t sysfs sysfs "$root/sys"
  mount_groups "$root/sys/fs/cgroup"
  [ ! -d /sys/fs/cgroup/unified ] || mount --mkdir -t cgroup2 cgroup2 "$root/sys/fs/cgroup/unified"
  mount -t proc proc "$root/proc"
  mount --bind "$root/proc/sys/net" "$root/proc/sys/net"
  mount --rbind "$root/proc/sys" "$root/proc/sys"
  mount -o remount,bind,ro "$root/proc/sys"
  mount -o remount,bind,ro "$root/sys"
  [ ! -e "$root/proc/sysrq-trigger" ] || mount --bind /dev/null "$root/proc/sysrq-trigger"
}

start_docker() {
  dockerd &>/var/log/docker.log &
  (await 60 docker version) || die "$(tail /var/log/docker.log)"
}

# There is no systemd, and root may be unable to raise its limits.
start_podman() {
  cat >/etc/containers/containers.conf <<TOML
[containers]
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=$(ulimit -Hu | sed s/unlimited/-1/)"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
[network]
firewall_driver = "iptables"
TOML
}

boot() {
  local engine=$1 pid
  read -r pid _ </proc/self/stat # This is still the outer /proc.
  echo "$pid" >"$dir/pid"
  mount_files "${@:2}"
  mount_kernel
  hostname engine
  ip link set lo up
  # This address of the machine stands for the outside world.
  ip address add 192.0.2.1/32 dev lo
  echo 'nameserver 192.0.2.1' >"$root/etc/resolv.conf"
  echo '127.0.0.1 localhost engine' >"$root/etc/hosts"
  cd "$root"
  PATH=/usr/sbin:/usr/bin
  pivot_root . outer
  umount --lazy /outer
  mount --make-rshared /
  exec "${inside[@]}" bash -ec "$(declare -f die await "start_$engine"); start_$engine; echo ready; cat >/dev/null; exit" 255<&-
}

enter() {
  local group
  while read -r group; do
    [ "$cgroup_version" = 1 ] || group+=/init
    echo $$ >"$group/cgroup.procs"
  done <"$dir/cgroups"
  exec nsenter --target "$(<"$dir/pid")" --mount --net --pid --uts --ipc --cgroup --wdns=/work "${inside[@]}" "$@"
}

"$command" "$@"
