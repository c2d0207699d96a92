/** The shell script that prepares the container and becomes k3s. Users' arguments pass through `"$@"`, never through its text. */
import { quantityOf } from '../../../api/quantity.ts'
import type { K3sInput, K3sRole } from './input.ts'
import { AUTHORITIES_DIR, DATA_DIR } from './volumes.ts'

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

export function startScript(input: K3sInput, role: K3sRole): string {
  const sharesMounts = input.cluster.kubeletSharedMount?.[role === 'server' ? 'server' : 'agents'] ?? true
  return [
    'set -e',
    // For storage drivers in the guest. A host path would keep their mounts, and the pod could never be deleted.
    ...(sharesMounts ? ['mount --make-rshared /'] : []),
    ...(role === 'server' ? [INSTALL_AUTHORITIES] : []),
    NEST_CGROUPS,
    ...reserveHostCapacity(input),
    // k3s reaps orphaned processes only as PID 1.
    `exec k3s ${role} "$@"`,
  ].join('\n')
}

/** The guest's kubelet sees the whole host node. Reserving all that is above the limits keeps its scheduler from overbooking. */
function reserveHostCapacity({ resources }: K3sInput): string[] {
  const { cpu, memory } = resources?.limits ?? {}
  if (cpu === undefined && memory === undefined) return []
  const above = (total: string, limit: string | number | undefined, scale: number): string =>
    limit === undefined ? '0' : `$((${total} - ${Math.ceil(quantityOf(String(limit)) * scale)}))`
  return [
    'read -r _ total _ </proc/meminfo',
    `cpu=${above('$(grep -c ^processor /proc/cpuinfo) * 1000', cpu, 1000)} memory=${above('total', memory, 1 / 1024)}`,
    'set -- "--kubelet-arg=system-reserved=cpu=$((cpu > 0 ? cpu : 0))m,memory=$((memory > 0 ? memory : 0))Ki" "$@"',
  ]
}
