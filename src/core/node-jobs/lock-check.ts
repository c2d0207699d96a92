/**
 * Contains the shell script that finds what a restart of a node would interrupt: package managers that hold a lock, and
 * systemd shutdown inhibitors. The script runs in the node's PID namespace, and needs only busybox.
 */
import { verbatim } from './node-pod.ts'

/** The exit code of the check while a process holds a package lock or blocks shutdown. The check's output names that process. */
export const HELD = 75

/**
 * Defines the shell function `holders`. It prints one line with the processes that hold a package lock or block
 * shutdown, and nothing if there are none. It fails if it found nothing and could not look everywhere.
 *
 * /proc/locks names a file by device and inode. On btrfs, `stat` reports another device, so the holder's open files
 * count as well. busctl prints each inhibitor as `"what" "who" "why" "mode" uid pid`, with backslashes before quotes in
 * the texts.
 */
export const HOLDERS_FUNCTION = `
package_locks() {
  for file in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/rpm/.rpm.lock /usr/lib/sysimage/rpm/.rpm.lock /lib/apk/db/lock; do
    path=/proc/1/root$file
    [ -e "$path" ] || continue
    set -- $(stat -L -c '%d %i' "$path")
    device=$(printf %02x:%02x $(($1 >> 8 & 0xfff)) $(($1 & 0xff | $1 >> 12 & 0xfff00)))
    grep -E "WRITE +-?[0-9]+ [0-9a-f:]+:$2 " /proc/locks | grep -v -e '->' | while read -r _ _ _ _ pid id _; do
      for open in /proc/$pid/fd/*; do [ "$open" -ef "$path" ] && id=$device:$2; done
      [ "$id" != "$device:$2" ] || echo "$(cat /proc/$pid/comm 2>/dev/null || echo a process) (pid $pid) holds $file"
    done
  done
}
inhibitors() {
  [ -d /proc/1/root/run/systemd/system ] || return 0
  list=$(nsenter -t 1 -m -- busctl --timeout=10 call org.freedesktop.login1 /org/freedesktop/login1 \\
    org.freedesktop.login1.Manager ListInhibitors 2>&1) || { echo "cannot list the inhibitors of shutdown: $list" >&2; return 1; }
  printf '%s\\n' "$list" | sed 's/\\\\.//g' | awk -F '"' '{
    for (i = 2; i < NF; i += 8) if ($i ~ /shutdown/ && $(i + 6) ~ /^block/) {
      split($(i + 7), ids, " ")
      print $(i + 2) " (pid " ids[2] ") blocks shutdown: " $(i + 4)
    }
  }'
}
holders() {
  [ -r /proc/locks ] && [ -d /proc/1/root/ ] || { echo "cannot read the locks of the node" >&2; return 1; }
  found=$(package_locks; inhibitors) || [ -n "$found" ] || return 1
  printf %s "$found" | tr '\\n' ';' | tr -cd 'A-Za-z0-9 ():;,./_-' | sed 's/;/; /g' | cut -c -200
}
`

/**
 * The script of the check. It polls until no lock is held or the holders differ from those in its argument, so each Job
 * reports one change.
 */
const CHECK = `${HOLDERS_FUNCTION}
while :; do
  now=$(holders) || exit 1
  [ -n "$now" ] || exit 0
  [ "$now" = "$1" ] || { echo "$now"; exit ${HELD}; }
  sleep 2
done
`

export const lockCheckCommand = (knownHolders: string): string[] =>
  ['sh', '-c', CHECK, 'kobe', knownHolders].map(verbatim)
