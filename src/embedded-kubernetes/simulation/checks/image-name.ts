/** Validates image references, which have the form `[registry[:port]/]path[:tag][@digest]`. */

const LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?'
const REGISTRY = new RegExp(`^(?:${LABEL}(?:\\.${LABEL})*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?$`)
const PATH_PART = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/
const REST = /^(?<path>[^:@]+)(?::\w[\w.-]{0,127})?(?:@(?<algorithm>[A-Za-z][\w+.-]*):(?<sum>[a-fA-F0-9]{32,}))?$/
const SUM_LENGTHS: Readonly<Record<string, number>> = { sha256: 64, sha384: 96, sha512: 128 }
const MAX_PATH_LENGTH = 255
const INVALID = 'invalid reference format'

/** Returns the kubelet's error for an image name that it cannot parse, or undefined for a valid name. */
export function imageNameProblem(image: string): string | undefined {
  if (/^[a-f0-9]{64}$/.test(image))
    return `invalid repository name (${image}), cannot specify 64-byte hexadecimal strings`
  const { registry, rest } = split(image)
  const [repository = ''] = rest.split(':')
  if (repository !== repository.toLowerCase()) return `${INVALID}: repository name (${repository}) must be lowercase`
  const { path = '', algorithm, sum = '' } = REST.exec(rest)?.groups ?? {}
  // A first segment that is not a valid host name may still be valid as the first part of the path.
  const isValid = REGISTRY.test(registry) || PATH_PART.test(registry)
  if (!isValid || !path.split('/').every((part) => PATH_PART.test(part))) return INVALID
  if (path.length > MAX_PATH_LENGTH) return `repository name must not be more than ${MAX_PATH_LENGTH} characters`
  return algorithm === undefined ? undefined : digestProblem(algorithm, sum)
}

function split(image: string): { registry: string; rest: string } {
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
