/**
 * Renders the shell script that prepares a node's container and then execs k3s. The user's arguments are passed through
 * `"$@"` and never become part of the script's text.
 */
import { type K3sInput, type K3sRole, settingsOf } from './input.ts'
import { recoveryScript } from './recovery-script.ts'
import { reserveHostCapacity } from './reserve-script.ts'
import { ARCHIVES_DIR, AUTHORITIES_DIR, DATA_DIR } from './volumes.ts'

/**
 * Shell lines that install the operator's CAs, which k3s adopts at its first start. They are copied rather than
 * mounted, because k3s needs that folder to be writable.
 */
const INSTALL_AUTHORITIES = `tls=${DATA_DIR}/server/tls
mkdir -p $tls
for file in ${AUTHORITIES_DIR}/*; do [ -s "$tls/\${file##*/}" ] || cp "$file" $tls; done`

/**
 * Shell lines that keep the guest's pods inside this pod's cgroup. On cgroup v2, a privileged pod shares the host's
 * cgroup namespace, so the guest's kubelet would otherwise manage the host's /kubepods, outside the member's limits.
 */
const NEST_CGROUPS = `if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  pod=$(sed -n 's|^0::\\(.*\\)/.*|\\1|p' /proc/self/cgroup)
  [ -z "$pod" ] || set -- "--kubelet-arg=cgroup-root=$pod" "--kubelet-arg=kubelet-cgroups=$pod/k3s" "$@"
fi`

/** From this minor version of Kubernetes on, the kubelet refuses to start on cgroup v1 by default, and k3s keeps that default. */
const FIRST_MINOR_TO_REFUSE_CGROUP_V1 = 35

/** A shell line that lets the kubelet start on cgroup v1. Its argument comes before the user's arguments, so the user can override it. */
const ALLOW_CGROUP_V1 = '[ -e /sys/fs/cgroup/cgroup.controllers ] || set -- --kubelet-arg=fail-cgroupv1=false "$@"'

/**
 * Reports whether this version's kubelet refuses cgroup v1 by default. A tag that names no version counts as old,
 * because a kubelet before 1.31 would fail on the unknown flag `fail-cgroupv1`.
 */
function refusesCgroupV1({ cluster }: K3sInput): boolean {
  const minor = /^v?1\.(\d+)/.exec(cluster.version)?.[1]
  return minor !== undefined && Number(minor) >= FIRST_MINOR_TO_REFUSE_CGROUP_V1
}

/**
 * Shell lines that stop with a clear message if the pod has no IPv4 address. k3s itself would fail later, with a
 * message about flags that the user never wrote.
 */
const REQUIRE_IPV4 = `case $POD_IPS in *.*) ;; *)
  echo "this pod has no IPv4 address, only $POD_IPS. k3s members need a host with IPv4 or dual-stack pods" >&2
  exit 1
esac`

/**
 * Shell lines that warn if the host node has not loaded br_netfilter. Without that module, replies between pods on one
 * bridge bypass NAT, and k3s cannot load it from a pod. The start continues, because a rule of k3s's network policy
 * controller may still make the kernel load it. Both paths are checked, because before Linux 5.3 a pod does not see the
 * module's sysctls.
 */
const NAME_MISSING_MODULE = `[ -e /proc/sys/net/bridge ] || [ -e /sys/module/br_netfilter ] ||
  echo "warning: the host node has not loaded br_netfilter, so the guest's DNS and Services may fail. Run 'modprobe br_netfilter' there" >&2`

/**
 * Shell lines that give k3s a resolver file without the first three search domains, which are the host cluster's. By
 * default k3s hands this pod's own file to guest pods, whose short names would then resolve to the host's Services. By
 * default k3s also replaces a link-local name server, such as a node-local DNS cache, with a public one.
 */
const OWN_RESOLVER = `sed -n -e '/^nameserver/p' -e 's/^search [^ ]* [^ ]* [^ ]* /search /p' /etc/resolv.conf >/var/lib/kobe/resolv.conf
set -- --resolv-conf=/var/lib/kobe/resolv.conf "$@"`

/**
 * Shell lines that link the pool's image archives into the folder from which k3s imports images. The volume is not
 * mounted over that folder, because k3s also keeps a file of its own there.
 */
const LINK_ARCHIVES = `mkdir -p ${DATA_DIR}/agent/images
for file in ${ARCHIVES_DIR}/*; do [ ! -f "$file" ] || ln -sf "$file" ${DATA_DIR}/agent/images; done`

export function startScript(input: K3sInput, role: K3sRole): string {
  const sharesMounts = input.cluster.kubeletSharedMount?.[role === 'server' ? 'server' : 'agents'] ?? true
  return [
    'set -e',
    // Storage drivers in the guest need shared mount propagation. It is set up inside the container, because a hostPath
    // volume would keep their mounts on the host, and the pod could never be deleted.
    ...(sharesMounts ? ['mount --make-rshared /'] : []),
    ...(role === 'server' ? [INSTALL_AUTHORITIES] : []),
    NEST_CGROUPS,
    ...(refusesCgroupV1(input) ? [ALLOW_CGROUP_V1] : []),
    ...reserveHostCapacity(input, role),
    ...(settingsOf(input).imageArchives === undefined ? [] : [LINK_ARCHIVES]),
    ...(input.forFingerprint ? [] : [REQUIRE_IPV4, NAME_MISSING_MODULE, OWN_RESOLVER, ...recoveryScript(role)]),
    // The script execs k3s, because k3s reaps orphaned processes only when it is PID 1.
    `exec k3s ${role} "$@"`,
  ].join('\n')
}
