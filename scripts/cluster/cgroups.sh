# shellcheck shell=bash
# The control groups of a machine. Source this before /sys is mounted anew.
cgroup_version=1
[ ! -e /sys/fs/cgroup/cgroup.controllers ] || cgroup_version=2

# join_groups NAME MEMORY_FILE: moves this shell into new groups, and prints each before it is made
join_groups() { "join_v$cgroup_version" "$@"; }

# A group below that of this shell, in each hierarchy.
join_v1() {
  local controllers path group file
  while IFS=: read -r _ controllers path; do
    [ -n "$controllers" ] || continue
    group=/sys/fs/cgroup/${controllers#name=}
    [ ! -d "$group$path" ] || group+=$path # in a container that group is itself mounted there
    group=${group%/}/$1
    echo "$group"
    mkdir -p "$group"
    for file in cpuset.{cpus,mems}; do [ ! -e "$group/$file" ] || cat "$group/../$file" >"$group/$file"; done
    [ "$controllers" != memory ] || [ ! -e "$2" ] || cat "$2" >"$group/memory.limit_in_bytes"
    echo "$BASHPID" >"$group/cgroup.procs"
  done <<<"$(cat /proc/self/cgroup)" # read at once: it changes on the way
}

# One group below the root, because a group with processes, such as that of this shell, cannot pass controllers on.
join_v2() {
  local group=/sys/fs/cgroup/$1
  pass_controllers /sys/fs/cgroup || die "the root of /sys/fs/cgroup cannot pass its controllers on; in a container, move its processes to a group below"
  echo "$group"
  mkdir -p "$group/init"
  [ ! -e "$2" ] || cat "$2" >"$group/memory.max"
  echo "$BASHPID" >"$group/cgroup.procs"
}

pass_controllers() { sed 's/[^ ]\+/+&/g' "$1/cgroup.controllers" >"$1/cgroup.subtree_control"; }

# leave_root GROUP: once GROUP is the root of the machine's namespace, makes room for the groups of the kubelet
leave_root() {
  [ "$cgroup_version" = 2 ] || return 0
  echo "$BASHPID" >"$1/init/cgroup.procs"
  pass_controllers "$1"
}

# mount_groups FOLDER
mount_groups() {
  local controllers
  if [ "$cgroup_version" = 2 ]; then
    mount -t cgroup2 cgroup2 "$1"
    return
  fi
  mount -t tmpfs tmpfs "$1"
  while IFS=: read -r _ controllers _; do
    [ -n "$controllers" ] || continue
    mkdir "$1/${controllers#name=}"
    mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "$1/${controllers#name=}"
  done </proc/self/cgroup
}
