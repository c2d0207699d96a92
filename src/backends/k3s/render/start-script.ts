/** The shell script that prepares the container and becomes k3s. Users' arguments pass through `"$@"`, never through its text. */
import { type K3sInput, type K3sRole, settingsOf } from './input.ts'
import { recoveryScript } from './recovery-script.ts'
import { reserveHostCapacity } from './reserve-script.ts'
import { ARCHIVES_DIR, AUTHORITIES_DIR, DATA_DIR } from './volumes.ts'

/** k3s adopts the authorities that it finds at its first start. It needs the folder writable, so they are copied. */
const INSTALL_AUTHORITIES = `tls=${DATA_DIR}/server/tls
mkdir -p $tls
for file in ${AUTHORITIES_DIR}/*; do [ -s "$tls/\${file##*/}" ] || cp "$file" $tls; done`

/**
 * On cgroup v2 a privileged pod shares the host's cgroup namespace. Left alone, the guest's kubelet would manage the host's
 * /kubepods, outside of the member's limits.
 */
const NEST_CGROUPS = `if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  pod=$(sed -n 's|^0::\\(.*\\)/.*|\\1|p' /proc/self/cgroup)
  [ -z "$pod" ] || set -- "--kubelet-arg=cgroup-root=$pod" "--kubelet-arg=kubelet-cgroups=$pod/k3s" "$@"
fi`

/** From this minor version of Kubernetes on, the kubelet refuses to start on cgroup v1 by default, and k3s keeps that default. */
const FIRST_MINOR_TO_REFUSE_CGROUP_V1 = 35

/** The argument comes before those of the user, who can therefore overrule it. */
const ALLOW_CGROUP_V1 = '[ -e /sys/fs/cgroup/cgroup.controllers ] || set -- --kubelet-arg=fail-cgroupv1=false "$@"'

/** A tag that names no version counts as old, because a kubelet before 1.31 would fail on the unknown flag. */
function refusesCgroupV1({ cluster }: K3sInput): boolean {
  const minor = /^v?1\.(\d+)/.exec(cluster.version)?.[1]
  return minor !== undefined && Number(minor) >= FIRST_MINOR_TO_REFUSE_CGROUP_V1
}

/** k3s would fail later, with a message about flags that the user never wrote. */
const REQUIRE_IPV4 = `case $POD_IPS in *.*) ;; *)
  echo "this pod has no IPv4 address, only $POD_IPS. k3s members need a host with IPv4 or dual-stack pods" >&2
  exit 1
esac`

/**
 * Without this module, replies between pods on one bridge bypass NAT, and k3s cannot load it from a pod. The start goes on, because a
 * rule of k3s's policy controller may still make the kernel load it. Before Linux 5.3, a pod does not see the module's settings.
 */
const NAME_MISSING_MODULE = `[ -e /proc/sys/net/bridge ] || [ -e /sys/module/br_netfilter ] ||
  echo "warning: the host node has not loaded br_netfilter, so the guest's DNS and Services may fail. Run 'modprobe br_netfilter' there" >&2`

/**
 * Left to itself, k3s hands the pod's resolver file to guest pods, whose short names then find the host's Services. And if the
 * name server is link-local, as a node-local cache is, it takes a public one instead. The first three search domains are the host cluster's.
 */
const OWN_RESOLVER = `sed -n -e '/^nameserver/p' -e 's/^search [^ ]* [^ ]* [^ ]* /search /p' /etc/resolv.conf >/var/lib/kobe/resolv.conf
set -- --resolv-conf=/var/lib/kobe/resolv.conf "$@"`

/** k3s imports what it finds in this folder. It also keeps a file of its own there, so the volume is not mounted over it. */
const LINK_ARCHIVES = `mkdir -p ${DATA_DIR}/agent/images
for file in ${ARCHIVES_DIR}/*; do [ ! -f "$file" ] || ln -sf "$file" ${DATA_DIR}/agent/images; done`

export function startScript(input: K3sInput, role: K3sRole): string {
  const sharesMounts = input.cluster.kubeletSharedMount?.[role === 'server' ? 'server' : 'agents'] ?? true
  return [
    'set -e',
    // For storage drivers in the guest. A host path would keep their mounts, and the pod could never be deleted.
    ...(sharesMounts ? ['mount --make-rshared /'] : []),
    ...(role === 'server' ? [INSTALL_AUTHORITIES] : []),
    NEST_CGROUPS,
    ...(refusesCgroupV1(input) ? [ALLOW_CGROUP_V1] : []),
    ...reserveHostCapacity(input, role),
    ...(settingsOf(input).imageArchives === undefined ? [] : [LINK_ARCHIVES]),
    ...(input.forFingerprint ? [] : [REQUIRE_IPV4, NAME_MISSING_MODULE, OWN_RESOLVER, ...recoveryScript(role)]),
    // k3s reaps orphaned processes only as PID 1.
    `exec k3s ${role} "$@"`,
  ].join('\n')
}
