/**
 * Writes the fully qualified name of a pod with a subdomain into /etc/hosts, where `hostname -f` finds it. The host's
 * kubelet would put the host's namespace into that name, and `hostAliases` must be set before the pod has an IP
 * address. So an extra init container copies the kubelet's file with the name added, and the pod's containers mount the
 * copy.
 */
import type { Container, PodSpec } from '../../api/builtin/pod.ts'

const NAME = 'vkobe-hosts'
const HOSTS = '/etc/hosts'

/**
 * The shell script that copies the hosts file `$3` to `$4`, and adds `$1.$2` to the line of the host name `$1`. It
 * stops matching at the first empty line, because the pod's host aliases follow there. It needs no program but the
 * shell.
 */
const SCRIPT = `own=$1; while IFS= read -r line; do
  case $line in "") own=/ ;; *"\t$own") line="\${line%"$1"}$1.$2\t$1" ;; esac
  printf '%s\\n' "$line"
done <"$3" >"$4"`

const ofNodeShare = (amounts: Readonly<Record<string, string>> = {}) =>
  Object.fromEntries(Object.entries(amounts).filter(([name]) => /^(cpu|memory|ephemeral-storage)$/.test(name)))

/**
 * Adds the init container that writes the hosts file to the host pod's `spec`. The file is mounted in each container
 * that has no mount of its own at /etc/hosts.
 */
export function withFullName(spec: PodSpec, domain: string, image: string, hostAssignsUsers = false): PodSpec {
  const { containers, initContainers = [], volumes = [], hostname = '' } = spec
  const { requests, limits } = containers[0]?.resources ?? {}
  const writer: Container = {
    name: NAME,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', '-c', SCRIPT, 'sh', hostname, domain, HOSTS, `/${NAME}/hosts`],
    // The resources are copied from the first container, so that the pod keeps its total and its QoS class, and still
    // meets the host's limits.
    resources: { requests: ofNodeShare(requests), limits: ofNodeShare(limits) },
    volumeMounts: [{ name: NAME, mountPath: `/${NAME}` }],
    securityContext: {
      ...(!hostAssignsUsers && { runAsUser: 65_532 }),
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  }
  return {
    ...spec,
    initContainers: [writer, ...initContainers.map(mounting)],
    containers: containers.map(mounting),
    volumes: [...volumes, { name: NAME, emptyDir: {} }],
  }
}

function mounting(container: Container): Container {
  const { volumeMounts = [] } = container
  if (volumeMounts.some(({ mountPath }) => mountPath === HOSTS)) return container
  return { ...container, volumeMounts: [...volumeMounts, { name: NAME, mountPath: HOSTS, subPath: 'hosts' }] }
}
