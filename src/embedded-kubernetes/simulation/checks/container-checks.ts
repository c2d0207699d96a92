/**
 * Checks what a kubelet requires of one container, in the kubelet's order: the image name, environment variables,
 * mounts, the user, lifecycle hooks and probes.
 */
import type { Container, Pod } from '../../../api/builtin/pod.ts'
import { containersOf, type Missing, type Obstacle } from './obstacle.ts'
import {
  environmentReferences,
  importReferences,
  type Reference,
  type SourceOf,
  unmet,
  variableReferences,
} from './sources.ts'

/** An image reference has the form `[registry[:port]/]path[:tag][@digest]`. */
const LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?'
const REGISTRY = new RegExp(`^(?:${LABEL}(?:\\.${LABEL})*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?$`)
const PATH_PART = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/
const REST = /^(?<path>[^:@]+)(?::\w[\w.-]{0,127})?(?:@(?<algorithm>[A-Za-z][\w+.-]*):(?<sum>[a-fA-F0-9]{32,}))?$/
const SUM_LENGTHS: Readonly<Record<string, number>> = { sha256: 64, sha384: 96, sha512: 128 }
const MAX_PATH_LENGTH = 255
const INVALID = 'invalid reference format'

interface Problem {
  readonly message: string
  readonly missing?: Missing
}

export function containerObstacles(pod: Pod, container: Container, sourceOf: SourceOf): Obstacle[] {
  const holds = { effect: 'holds', container: container.name } as const
  const { image = '' } = container
  const badName = imageNameProblem(image)
  const unparsed = `Failed to apply default image tag "${image}": couldn't parse image name "${image}": ${badName}`
  const unread = unreadVariables(pod, container, sourceOf)
  // `subPathExpr` is checked only if all variables can be read, because it may use values from a missing Secret or ConfigMap.
  const config: Problem[] = [
    ...unread,
    ...(unread.length > 0 ? [] : badSubPaths(pod, container, sourceOf)),
    ...rootUser(pod, container),
  ]
  const hookPort = unknownPort(container, container.lifecycle?.postStart?.httpGet?.port)
  return [
    ...(badName ? [{ ...holds, reason: 'InspectFailed', waiting: 'InvalidImageName', message: unparsed }] : []),
    ...config.map((problem) => ({ ...holds, reason: 'Failed', waiting: 'CreateContainerConfigError', ...problem })),
    ...(hookPort
      ? [
          {
            ...holds,
            reason: 'FailedPostStartHook',
            waiting: 'PostStartHookError',
            message: `PostStartHook failed: ${hookPort}`,
          },
        ]
      : []),
    ...probeObstacles(pod, container),
  ]
}

function unreadVariables(pod: Pod, container: Container, sourceOf: SourceOf): Problem[] {
  const references = environmentReferences(container).flatMap((reference) =>
    unmet(reference, sourceOf(reference), {
      readsBinary: false,
      noKey: (key) => `couldn't find key ${key} in ${reference.kind} ${pod.metadata.namespace}/${reference.name}`,
    }),
  )
  const resources = (container.env ?? []).flatMap(({ valueFrom }) =>
    unknownContainer(pod, valueFrom?.resourceFieldRef?.containerName),
  )
  return [...references, ...resources]
}

export const unknownContainer = (pod: Pod, name: string | undefined): Problem[] =>
  !name || containersOf(pod).some((one) => one.name === name) ? [] : [{ message: `container ${name} not found` }]

/** Matches a reference such as `$(NAME)`, or `$$`, which is an escaped dollar sign. */
const PLACEHOLDER = /\$\$|\$\(([^)]*)\)/g
/** Matches the environment variables that the kubelet adds for Services, such as `WEB_SERVICE_HOST`. */
const SERVICE_VARIABLE = /^[A-Z0-9_]+_(SERVICE_HOST|SERVICE_PORT|PORT)(_[A-Z0-9_]+)?$/

function badSubPaths(pod: Pod, container: Container, sourceOf: SourceOf): Problem[] {
  const expressions = (container.volumeMounts ?? []).flatMap(({ subPathExpr }) => subPathExpr || [])
  if (expressions.length === 0) return []
  const values = variablesOf(pod, container, sourceOf)
  return expressions.flatMap((expression) => {
    const unset = new Set<string>()
    const path = expression.replace(PLACEHOLDER, (_all, name: string | undefined) => {
      if (name === undefined) return '$'
      const value = values.get(name) ?? (SERVICE_VARIABLE.test(name) ? name : '')
      if (value === '') unset.add(name)
      return value
    })
    if (unset.size > 0) return { message: `missing value for ${[...unset].sort().join(', ')}` }
    if (path.startsWith('/')) return { message: `error SubPath \`${path}\` must not be an absolute path` }
    const goesUp = path.split('/').includes('..')
    return goesUp ? { message: `unable to provision SubPath \`${path}\`: must not contain '..'` } : []
  })
}

/**
 * Returns the container's environment variables. Of the downward API, only labels and annotations are resolved. For
 * anything else, such as the pod's IP address, the variable's name is used as its value.
 */
function variablesOf(pod: Pod, { envFrom = [], env = [] }: Container, sourceOf: SourceOf): Map<string, string> {
  const entriesOf = (reference: Reference): [string, string][] =>
    Object.entries(sourceOf(reference)?.data ?? {})
      .filter(([key]) => reference.keys.length === 0 || reference.keys.includes(key))
      .map(([key, value]) => [key, reference.kind === 'Secret' ? atob(value) : value])
  const values = new Map(
    envFrom.flatMap((from) =>
      importReferences(from)
        .flatMap(entriesOf)
        .map(([key, value]) => [`${from.prefix ?? ''}${key}`, value]),
    ),
  )
  const resolve = (variable: (typeof env)[number]): string | undefined => {
    const { name, value = '', valueFrom } = variable
    if (valueFrom === undefined) return value.replace(PLACEHOLDER, (all, other) => values.get(other) ?? all)
    const [reference] = variableReferences(variable)
    return reference ? entriesOf(reference)[0]?.[1] : (metadataValue(pod, valueFrom.fieldRef?.fieldPath) ?? name)
  }
  for (const variable of env) values.set(variable.name, resolve(variable) ?? values.get(variable.name) ?? '')
  return values
}

function metadataValue({ metadata }: Pod, fieldPath = ''): string | undefined {
  const [, map, key = ''] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(fieldPath) ?? []
  return map === undefined ? undefined : ((map === 'labels' ? metadata.labels : metadata.annotations)?.[key] ?? '')
}

/**
 * Returns a problem if the container has both `runAsNonRoot` and `runAsUser: 0`. Without `runAsUser`, the user comes
 * from the image, which the simulation cannot inspect.
 */
function rootUser({ metadata, spec }: Pod, { name, securityContext }: Container): Problem[] {
  const { runAsNonRoot, runAsUser } = { ...spec.securityContext, ...securityContext }
  if (!runAsNonRoot || runAsUser !== 0) return []
  const pod = `${metadata.name}_${metadata.namespace}(${metadata.uid})`
  return [{ message: `container's runAsUser breaks non-root policy (pod: "${pod}", container: ${name})` }]
}

/**
 * Returns the kubelet's error if `port` is a name that the container does not declare. Ports of the pod's other
 * containers do not count.
 */
export function unknownPort({ ports = [] }: Container, port: string | number | undefined): string | undefined {
  const isKnown = typeof port !== 'string' || ports.some(({ name }) => name === port)
  return isKnown ? undefined : `strconv.Atoi: parsing "${port}": invalid syntax`
}

/**
 * Returns an obstacle for each startup or readiness probe that names an unknown port, and so can never succeed.
 * Liveness probes are ignored, because one that cannot run never restarts the container.
 */
export function probeObstacles({ spec }: Pod, container: Container): Obstacle[] {
  const probes = { Startup: container.startupProbe, Readiness: container.readinessProbe }
  return Object.entries(probes).flatMap(([kind, probe]): Obstacle[] => {
    const problem = unknownPort(container, (probe?.httpGet ?? probe?.tcpSocket)?.port)
    // A sidecar's startup probe blocks the pod, because later containers wait for it. Other probes only keep the pod
    // from becoming Ready, which does not matter for a pod that runs to completion.
    const holds = kind === 'Startup' && !spec.containers.includes(container)
    if (problem === undefined || !(holds || (spec.restartPolicy ?? 'Always') === 'Always')) return []
    const message = `${kind} probe errored and resulted in unknown state: ${problem}`
    return [{ effect: holds ? 'holds' : 'unready', reason: 'Unhealthy', message, container: container.name }]
  })
}

/** Returns the kubelet's error for an image name that it cannot parse, or undefined for a valid name. */
function imageNameProblem(image: string): string | undefined {
  if (/^[a-f0-9]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`
  const { registry, rest } = splitImage(image)
  const [repository = ''] = rest.split(':')
  if (repository !== repository.toLowerCase()) return `${INVALID}: repository name (${repository}) must be lowercase`
  const { path = '', algorithm, sum = '' } = REST.exec(rest)?.groups ?? {}
  // A first segment that is not a valid host name may still be valid as the first part of the path.
  const isValid = REGISTRY.test(registry) || PATH_PART.test(registry)
  if (!isValid || !path.split('/').every((part) => PATH_PART.test(part))) return INVALID
  if (path.length > MAX_PATH_LENGTH) return `repository name must not be more than ${MAX_PATH_LENGTH} characters`
  return algorithm === undefined ? undefined : digestProblem(algorithm, sum)
}

function splitImage(image: string): { registry: string; rest: string } {
  const [first = '', ...others] = image.split('/')
  if (others.length === 0) return { registry: 'docker.io', rest: `library/${image}` }
  const isRegistry = first === 'localhost' || /[.:A-Z]/.test(first)
  return isRegistry ? { registry: first, rest: others.join('/') } : { registry: 'docker.io', rest: image }
}

function digestProblem(algorithm: string, sum: string): string | undefined {
  if (!Object.hasOwn(SUM_LENGTHS, algorithm)) return 'unsupported digest algorithm'
  if (sum.length !== SUM_LENGTHS[algorithm]) return 'invalid checksum digest length'
  return sum === sum.toLowerCase() ? undefined : 'invalid checksum digest format'
}
