/**
 * Finds the obstacles that would stop a scheduled pod, in the kubelet's order: node admission, volumes, the sandbox,
 * and each container.
 */
import type { Node } from '../../../api/builtin/node.ts'
import type { Pod, Volume } from '../../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../api/builtin/storage.ts'
import { quantityOf } from '../../../api/quantity.ts'
import { SAFE_SYSCTLS } from '../../../base/pod-baseline.ts'
import { nodeMatches } from '../../../core/placement/node-affinity.ts'
import { hostPortsOf, portsCollide, requestsOf } from '../../../core/placement/requests.ts'
import { freeOn, Snapshot } from '../../../core/placement/snapshot.ts'
import { claimNamesOf } from '../../workload-controllers/volumes/pod-claims.ts'
import { containerObstacles, unknownContainer } from './container-checks.ts'
import { containersOf, type Missing, type Obstacle } from './obstacle.ts'
import { type SourceOf, unmet, usedVolumes, volumeReferences } from './sources.ts'

export interface PodFacts {
  readonly pod: Pod
  readonly node: Node
  /** The pods that the node has already accepted. They are given only for a pod that bypassed the scheduler, to check that it fits. */
  readonly neighbours: readonly Pod[] | undefined
  readonly sourceOf: SourceOf
  readonly claimNamed: (name: string) => PersistentVolumeClaim | undefined
  readonly hasDriver: (name: string) => boolean
}

export function podObstacles(facts: PodFacts): Obstacle[] {
  const { pod, sourceOf } = facts
  return [
    ...rejections(facts).map((rejection) => ({ effect: 'rejects', ...rejection }) as const),
    ...forbiddenSysctls(pod),
    ...usedVolumes(pod).flatMap((volume) => volumeObstacles(volume, facts)),
    ...sandboxProblems(pod).map(
      (message) =>
        ({
          effect: 'holds',
          reason: 'FailedCreatePodSandBox',
          message: `Failed to create pod sandbox: ${message}`,
        }) as const,
    ),
    ...containersOf(pod).flatMap((container) => containerObstacles(pod, container, sourceOf)),
  ]
}

type Rejection = Pick<Obstacle, 'reason' | 'message'>

function rejections({ pod, node, neighbours }: PodFacts): Rejection[] {
  const { os } = pod.spec
  if (os !== undefined && os.name !== (node.metadata.labels?.['kubernetes.io/os'] ?? 'linux'))
    return [{ reason: 'PodOSNotSupported', message: "Failed to admit pod as the OS field doesn't match node OS" }]
  const [host] =
    neighbours === undefined ? [] : new Snapshot({ nodes: [node], pods: neighbours, volumes: undefined }).hosts
  if (host === undefined) return []
  const failed = (reason: string, why: string) => [{ reason, message: `Predicate ${reason} failed: ${why}` }]
  const [short] = [...requestsOf(pod)].find(([name, amount]) => amount > (freeOn(host).get(name) ?? 0)) ?? []
  if (short !== undefined) return [{ reason: `OutOf${short}`, message: `Node didn't have enough resource: ${short}` }]
  if (!nodeMatches(pod.spec, node)) return failed('NodeAffinity', "node(s) didn't match Pod's node affinity/selector")
  const taken = host.residents.flatMap((resident) => hostPortsOf(resident.pod))
  const collides = hostPortsOf(pod).some((port) => taken.some((other) => portsCollide(port, other)))
  return collides ? failed('NodePorts', "node(s) didn't have free ports for the requested pod ports") : []
}

function forbiddenSysctls({ spec }: Pod): Obstacle[] {
  const withDots = (name: string) =>
    /^[^.]*\//.test(name) ? name.replace(/[./]/g, (separator) => (separator === '.' ? '/' : '.')) : name
  return (spec.securityContext?.sysctls ?? [])
    .map(({ name }) => withDots(name))
    .filter((name) => !SAFE_SYSCTLS.has(name))
    .map((name) => ({
      effect: 'rejects',
      reason: 'SysctlForbidden',
      message: `forbidden sysctl: "${name}" not allowlisted`,
      missing: { kind: 'Sysctl', name, lacks: 'object' },
    }))
}

/** The volume types that the API still accepts, although the kubelet has no plugin for them. */
const REMOVED_TYPES = [
  'cephfs',
  'flocker',
  'gitRepo',
  'glusterfs',
  'photonPersistentDisk',
  'quobyte',
  'rbd',
  'scaleIO',
  'storageos',
]
const NO_KEY = {
  Secret: 'references non-existent secret key',
  ConfigMap: 'configmap references non-existent config key',
}

function volumeObstacles(volume: Volume, facts: PodFacts): Obstacle[] {
  const held = (message: string, missing?: Missing): Obstacle => ({
    effect: 'holds',
    reason: 'FailedMount',
    message,
    missing,
  })
  const { pod, sourceOf, hasDriver } = facts
  const items = [volume, ...(volume.projected?.sources ?? [])].flatMap(({ downwardAPI }) => downwardAPI?.items ?? [])
  const driver = volume.csi?.driver
  const setUp: { message: string; missing?: Missing }[] = [
    ...volumeReferences(volume).flatMap((reference) =>
      unmet(reference, sourceOf(reference), { readsBinary: true, noKey: (key) => `${NO_KEY[reference.kind]}: ${key}` }),
    ),
    ...(isOutOfSpace(volume, pod) ? [{ message: `no space left on device: the pod's memory limit is too low` }] : []),
    ...items.flatMap(({ resourceFieldRef }) => unknownContainer(pod, resourceFieldRef?.containerName)),
    ...(driver === undefined || hasDriver(driver)
      ? []
      : [
          {
            message: `kubernetes.io/csi: mounter.SetUpAt failed to get CSI client: driver name ${driver} not found in the list of registered CSI drivers`,
          },
        ]),
  ]
  const unusable = REMOVED_TYPES.some((type) => type in volume)
    ? `failed to get Plugin from volumeSpec for volume "${volume.name}" err=no volume plugin matched`
    : claimProblem(volume, facts)
  return [
    ...(unusable === undefined ? [] : [held(`Unable to attach or mount volumes: ${unusable}`)]),
    ...setUp.map(({ message, missing }) =>
      held(`MountVolume.SetUp failed for volume "${volume.name}" : ${message}`, missing),
    ),
  ]
}

function claimProblem(volume: Volume, { pod, claimNamed }: PodFacts): string | undefined {
  const [name] = claimNamesOf({ ...pod, spec: { ...pod.spec, volumes: [volume] } })
  if (name === undefined) return undefined
  const claim = claimNamed(name)
  const failed = `error processing PVC ${pod.metadata.namespace}/${name}`
  if (claim === undefined)
    return `${failed}: failed to fetch PVC from API server: persistentvolumeclaims "${name}" not found`
  if (claim.status?.phase !== 'Bound') return `${failed}: PVC is not bound`
  const { volumeMode = 'Filesystem' } = claim.spec
  const wrongList = volumeMode === 'Block' ? 'volumeMounts' : 'volumeDevices'
  const isMisused = containersOf(pod).some((container) => container[wrongList]?.some((use) => use.name === volume.name))
  return isMisused ? `volume ${volume.name} has volumeMode ${volumeMode}, but is specified in ${wrongList}` : undefined
}

const MAX_HOSTNAME_LENGTH = 64
/**
 * The memory limit below which no container is assumed to start, whatever its image. Such a limit usually comes from a
 * wrong unit, such as `128m` or `128` for `128Mi`.
 */
const MIN_MEMORY_BYTES = 64 * 1024

/**
 * Reports whether the pod's memory limit is too low for a Secret, projected or downward API volume. These volumes are
 * kept in memory and count against the limit of the whole pod. Without a pod-level limit, one container without a limit
 * makes the pod unlimited.
 */
function isOutOfSpace({ projected, secret, downwardAPI }: Volume, pod: Pod): boolean {
  const limitOf = ({ resources }: Pick<Pod['spec'], 'resources'>) =>
    quantityOf(resources?.limits?.['memory']) || Number.POSITIVE_INFINITY
  const limit = Math.min(limitOf(pod.spec), Math.max(...containersOf(pod).map(limitOf)))
  return Boolean(projected ?? secret ?? downwardAPI) && limit < MIN_MEMORY_BYTES
}

function sandboxProblems(pod: Pod): string[] {
  const { metadata, spec } = pod
  const name = `${spec.hostname || metadata.name.slice(0, 63)}.${spec.subdomain}.${metadata.namespace}.svc.cluster.local`
  const isTooLong = spec.setHostnameAsFQDN && spec.subdomain && name.length > MAX_HOSTNAME_LENGTH
  const tooLong = `failed to construct FQDN from pod hostname and cluster domain, FQDN ${name} is too long (${MAX_HOSTNAME_LENGTH} characters is the max, ${name.length} characters requested)`
  const starved = [spec, ...containersOf(pod)]
    .map(({ resources }) => resources?.limits?.['memory'])
    .filter((limit) => quantityOf(limit) > 0 && quantityOf(limit) < MIN_MEMORY_BYTES)
    .map((limit) => `container init was OOM-killed (memory limit too low?): the limit is ${limit}`)
  return [...(isTooLong ? [tooLong] : []), ...starved]
}
