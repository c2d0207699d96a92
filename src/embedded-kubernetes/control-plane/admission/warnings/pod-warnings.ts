/**
 * Builds kube-apiserver's warnings about a pod or a pod template, in the same order. The `path` of `podWarnings` is
 * empty for a pod. For a template, it is the template's path followed by a dot.
 */
import { at, fieldsAt, listAt, numberAt, textAt } from '../../builtin/fields.ts'
import {
  claimWarnings,
  eachAt,
  fractionalBytes,
  oldAnnotations,
  oldLabel,
  oldLabelsInTerm,
  oldVolumeTypes,
  when,
} from './findings.ts'

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'
const NODE_AFFINITY = {
  required: `spec.affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms`,
  preferred: `spec.affinity.nodeAffinity.${PREFERRED}`,
}
const POD_AFFINITIES = ['podAffinity', 'podAntiAffinity'].map((kind) => ({
  required: `spec.affinity.${kind}.${REQUIRED}`,
  preferred: `spec.affinity.${kind}.${PREFERRED}`,
}))
const BYTES = ['memory', 'ephemeral-storage']
const NO_SECCOMP = 'non-functional in v1.27+; use the "seccompProfile" field instead'
const OLD_ANNOTATIONS = {
  'scheduler.alpha.kubernetes.io/critical-pod': 'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
}

interface Located {
  readonly item: unknown
  readonly where: string
}

const locate = (value: unknown, path: string, field: string): Located[] =>
  listAt(value, field).map((item, index) => ({ item, where: `${path}${field}[${index}]` }))

export function podWarnings(pod: unknown, path: string): string[] {
  const containers = [...locate(pod, path, 'spec.initContainers'), ...locate(pod, path, 'spec.containers')]
  const seccomp = at(pod, 'spec.securityContext.seccompProfile')
    ? {}
    : { 'seccomp.security.alpha.kubernetes.io/pod': NO_SECCOMP }
  return [
    ...nodeWarnings(pod, path),
    ...oldAnnotations(pod, path, OLD_ANNOTATIONS),
    ...eachAt(pod, [path, 'spec.volumes'], (volume, where) => [
      ...oldVolumeTypes(volume, where),
      ...claimWarnings(at(volume, 'ephemeral.volumeClaimTemplate.spec'), `${where}.ephemeral.volumeClaimTemplate.spec`),
    ]),
    ...listAt(pod, 'spec.volumes').flatMap(overlappingPaths),
    ...repeats(locate(pod, path, 'spec.hostAliases'), 'ip').map(
      ({ where, value }) => `${where}.ip: duplicate ip "${value}"`,
    ),
    ...repeats(locate(pod, path, 'spec.imagePullSecrets'), 'name').map(
      ({ where, value }) => `${where}.name: duplicate name "${value}"`,
    ),
    ...eachAt(pod, [path, 'spec.imagePullSecrets'], (one, where) =>
      when(textAt(one, 'name') === '', `${where}.name: invalid empty name ""`),
    ),
    ...BYTES.flatMap((resource) => fractionalBytes(at(pod, 'spec.overhead'), `${path}spec.overhead`, resource)),
    ...oldAnnotations(pod, path, seccomp),
    ...containers.flatMap((container) => [
      ...oldAnnotations(pod, path, profileAnnotations(pod, path, container.item)),
      ...containerWarnings(container),
    ]),
    ...portWarnings(containers.flatMap(({ item, where }) => locate(item, `${where}.`, 'ports'))),
    ...when(
      numberAt(pod, 'spec.terminationGracePeriodSeconds') < 0,
      `${path}spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`,
    ),
    ...POD_AFFINITIES.flatMap(({ required, preferred }) => [
      ...eachAt(pod, [path, required], noSelector),
      ...eachAt(pod, [path, preferred], (one, where) =>
        noSelector(at(one, 'podAffinityTerm'), `${where}.podAffinityTerm`),
      ),
    ]),
  ]
}

const noSelector = (term: unknown, path: string): string[] =>
  when(!at(term, 'labelSelector'), `${path}.labelSelector: a null labelSelector results in matching no pod`)

const nodeWarnings = (pod: unknown, path: string): string[] => [
  ...Object.keys(fieldsAt(pod, 'spec.nodeSelector')).flatMap((key) =>
    oldLabel(key, `${path}spec.nodeSelector[${key}]:`),
  ),
  ...eachAt(pod, [path, NODE_AFFINITY.required], oldLabelsInTerm),
  ...eachAt(pod, [path, NODE_AFFINITY.preferred], (one, where) =>
    oldLabelsInTerm(at(one, 'preference'), `${where}.preference`),
  ),
  ...eachAt(pod, [path, 'spec.topologySpreadConstraints'], (one, where) => [
    ...oldLabel(textAt(one, 'topologyKey'), `${where}.topologyKey: ${textAt(one, 'topologyKey')} is`),
    ...noSelector(one, where),
  ]),
]

/** Returns each item whose `field` repeats the value of an earlier item. `first` is the path of the earliest item with that value. */
function repeats(items: readonly Located[], field: string): (Located & { value: string; first: string })[] {
  if (items.length < 2) return []
  const seen = new Map<string, string>()
  return items.flatMap((one) => {
    const value = textAt(one.item, field)
    const first = seen.get(value)
    if (first === undefined) seen.set(value, one.where)
    return first === undefined ? [] : { ...one, value, first }
  })
}

function profileAnnotations(pod: unknown, path: string, container: unknown): Record<string, string> {
  // This is a shortcut for speed: most pods have no annotations, and an object with computed keys is slow to build.
  if (at(pod, 'metadata.annotations') === undefined) return {}
  const name = textAt(container, 'name')
  const hasAppArmor =
    at(container, 'securityContext.appArmorProfile') ?? at(pod, 'spec.securityContext.appArmorProfile')
  return {
    ...(!at(container, 'securityContext.seccompProfile') && {
      [`container.seccomp.security.alpha.kubernetes.io/${name}`]: NO_SECCOMP,
    }),
    ...(path !== '' &&
      !hasAppArmor && {
        [`container.apparmor.security.beta.kubernetes.io/${name}`]:
          'deprecated since v1.30; use the "appArmorProfile" field instead',
      }),
  }
}

function containerWarnings({ item, where }: Located): string[] {
  // A repeated environment variable gets no warning if it extends its earlier value, as in `$(PATH):/bin`.
  const hides = ({ item: variable, value: name }: Located & { value: string }): boolean =>
    textAt(variable, 'value') === `$(${name})` || !textAt(variable, 'value').includes(`$(${name})`)
  return [
    ...BYTES.flatMap((resource) =>
      ['limits', 'requests'].flatMap((list) =>
        fractionalBytes(at(at(item, 'resources'), list), `${where}.resources.${list}`, resource),
      ),
    ),
    ...repeats(locate(item, `${where}.`, 'env'), 'name')
      .filter(hides)
      .map((one) => `${one.where}: hides previous definition of "${one.value}", which may be dropped when using apply`),
  ]
}

/**
 * The maximum number of ports or volume paths that are checked for overlaps, because each is compared with all earlier
 * ones. Little is lost, since the size of the `Warning` headers is limited too.
 */
const MAX_COMPARED = 200

function portWarnings(all: readonly Located[]): string[] {
  const ports = all.slice(0, MAX_COMPARED).map(({ item, where }) => ({
    where,
    name: textAt(item, 'name'),
    port: numberAt(item, 'containerPort'),
    protocol: textAt(item, 'protocol', 'TCP'),
    hostPort: numberAt(item, 'hostPort'),
    hostIP: textAt(item, 'hostIP'),
  }))
  const clashes = ports.flatMap((one, index) => [
    ...when(
      one.hostIP !== '' && one.hostPort === 0,
      `${one.where}: hostIP set without hostPort: {Name:${one.name} HostPort:0 ContainerPort:${one.port} Protocol:${one.protocol} HostIP:${one.hostIP}}`,
    ),
    ...ports
      .slice(0, index)
      .filter((other) => other.port === one.port && other.protocol === one.protocol)
      .flatMap((other) =>
        when(clashOf(one, other), `${one.where}: ${clashOf(one, other)} port definition with ${other.where}`),
      ),
  ])
  const names = repeats(all, 'name')
    .filter(({ value }) => value !== '')
    .map(
      ({ where, value, first }) =>
        `${where}: duplicate port name "${value}" with ${first}, services and probes that select ports by name will use ${first}`,
    )
  return [...clashes, ...names]
}

function clashOf(a: { hostPort: number; hostIP: string }, b: typeof a): string | undefined {
  if (a.hostPort !== b.hostPort) return a.hostPort === 0 || b.hostPort === 0 ? 'overlapping' : undefined
  if (a.hostIP === b.hostIP) return 'duplicate'
  if (a.hostPort === 0) return 'overlapping'
  return a.hostIP === '' || b.hostIP === '' ? 'dangerously ambiguous' : undefined
}

function overlappingPaths(volume: unknown): string[] {
  const sources = listAt(volume, 'projected.sources')
  const isProjected = sources.length > 0
  const files = (isProjected ? sources : [volume]).flatMap(filesOf).slice(0, MAX_COMPARED)
  const shown = ({ path, source }: (typeof files)[number]): string =>
    isProjected ? `"${path}" (${source})` : `"${path}"`
  const name = `volume "${textAt(volume, 'name')}"`
  return [
    ...sources.flatMap((source) =>
      when(Object.keys(Object(source)).length === 0, `${name} (Projected) has no sources provided`),
    ),
    ...files.flatMap((file, index) =>
      files
        .slice(0, index)
        .filter(({ path }) => `${path}/`.startsWith(`${file.path}/`) || `${file.path}/`.startsWith(`${path}/`))
        .map(
          (other) =>
            `${name} (${isProjected ? 'Projected' : file.source}): overlapping paths: ${shown(file)} with ${shown(other)}`,
        ),
    ),
  ]
}

function filesOf(from: unknown): { path: string; source: string }[] {
  const lists = {
    [`ConfigMap "${textAt(from, 'configMap.name')}"`]: listAt(from, 'configMap.items'),
    [`Secret "${textAt(from, 'secret.secretName', textAt(from, 'secret.name'))}"`]: listAt(from, 'secret.items'),
    DownwardAPI: listAt(from, 'downwardAPI.items'),
    ServiceAccountToken: [at(from, 'serviceAccountToken')],
  }
  return Object.entries(lists)
    .flatMap(([source, items]) => items.map((item) => ({ source, path: textAt(item, 'path').replace(/\/$/, '') })))
    .filter(({ path }) => path !== '')
}
