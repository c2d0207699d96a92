/** Serves the paths that do not address a resource: discovery, OpenAPI, OpenID, health, version and metrics. */
import { type ApiError, NoSuchPage, noSuchPath, notAcceptable } from '../errors.ts'
import { type Answer, JSON_TYPE, jsonAnswer } from '../handlers/api-request.ts'
import type { Core } from '../registry/core.ts'
import type { TokenService } from '../tokens/token-service.ts'

interface PathRequest {
  readonly core: Core
  readonly path: string
  readonly accept: string
  readonly query: URLSearchParams
  /** The Kubernetes version that the server reports, such as `v1.36.3`. */
  readonly version: string
  readonly tokens: TokenService
  /** The URL at which the client reached the server. */
  readonly url: string
}

/** @throws ApiError 404 if nothing is served at the path, and 406 if the requested media type is not available. */
export async function answerPath(request: PathRequest): Promise<Answer> {
  const root = request.path.split('/')[1] ?? ''
  switch (root) {
    case '':
      return jsonAnswer(200, { paths: pathList(request.core) })
    case 'version':
      return { status: 200, contentType: JSON_TYPE, body: JSON.stringify(versionInfo(request.version), null, 2) }
    case 'healthz':
    case 'livez':
    case 'readyz':
      return health(request, root)
    case 'metrics':
      if (request.path !== '/metrics') throw new NoSuchPage()
      return (await import('./metrics.ts')).metricsAnswer(request.core, versionInfo(request.version))
    case 'api':
    case 'apis':
      return await discovery(request)
    case 'openapi':
      return await openapi(request)
    case '.well-known':
    case 'openid':
      return await openid(request)
    default:
      throw new NoSuchPage()
  }
}

const ROOTS: ReadonlySet<string> = new Set([
  '',
  'version',
  'healthz',
  'livez',
  'readyz',
  'metrics',
  'api',
  'apis',
  'openapi',
  '.well-known',
  'openid',
])

/** Reports whether `answerPath` serves anything under the first path segment. */
export function isServedRoot(path: string): boolean {
  return ROOTS.has(path.split('/')[1] ?? '')
}

/** Serves OpenID discovery and the key set, which other services use to verify ServiceAccount tokens. */
async function openid({ path, tokens, url }: PathRequest): Promise<Answer> {
  const { KEY_SET, keySet, OPENID_CONFIGURATION, openidConfiguration } = await import('../tokens/openid.ts')
  const { signingKey } = await tokens.load()
  if (path === OPENID_CONFIGURATION) return openidConfiguration(signingKey(), url, tokens.issuer)
  if (path === KEY_SET) return keySet(signingKey())
  throw noSuchPath()
}

/** Returns the 404 for an unknown path under an API group: a Status for a built-in group, and plain text for any other. */
export function nothingAt(core: Core, group: string): ApiError {
  const isOwn = /^v\d/.test(group) || core.registry.all().some((one) => one.group === group && one.origin === 'builtin')
  return isOwn ? noSuchPath() : new NoSuchPage()
}

function pathList(core: Core): string[] {
  const groups = new Set<string>()
  for (const { group, version } of core.registry.all()) {
    if (group === '') groups.add(`/api/${version}`)
    else groups.add(`/apis/${group}`).add(`/apis/${group}/${version}`)
  }
  const others = [
    '/.well-known/openid-configuration',
    '/api',
    '/apis',
    '/healthz',
    '/livez',
    '/metrics',
    '/openapi/v2',
    '/openapi/v3',
    '/openid/v1/jwks',
    '/readyz',
    '/version',
  ]
  return [...groups, ...others, ...CHECKS.map((check) => `/healthz/${check}`)].sort()
}

function versionInfo(gitVersion: string): Record<string, string> {
  const [, major = '', minor = ''] = /^v(\d+)\.(\d+)/.exec(gitVersion) ?? []
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Math.max(0, Number(minor) - 1)),
    gitVersion,
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: '',
    compiler: '',
    platform: `${process.platform === 'win32' ? 'windows' : process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  }
}

/**
 * The names of the health checks. They always pass, because the server listens only after its store is loaded and its
 * resources are served.
 */
const CHECKS = ['ping', 'log', 'etcd', 'poststarthook/start-apiextensions-controllers']

function health({ path, query }: PathRequest, root: string): Answer {
  const [, , ...rest] = path.split('/')
  const check = rest.join('/')
  if (check !== '') {
    if (!CHECKS.includes(check)) throw noSuchPath()
    return text('ok')
  }
  if (!query.has('verbose')) return text('ok')
  return text(`${CHECKS.map((name) => `[+]${name} ok\n`).join('')}${root} check passed\n`)
}

function text(body: string): Answer {
  return { status: 200, contentType: 'text/plain; charset=utf-8', body }
}

/** The cached discovery and OpenAPI responses. They are valid until the registry's `epoch` shows that the served resources have changed. */
interface Cached {
  readonly epoch: number
  readonly answers: Map<string, Answer>
}

const caches = new WeakMap<Core, Cached>()

async function cached(core: Core, key: string, make: () => Promise<Answer>): Promise<Answer> {
  let cache = caches.get(core)
  if (cache === undefined || cache.epoch !== core.registry.epoch) {
    cache = { epoch: core.registry.epoch, answers: new Map() }
    caches.set(core, cache)
  }
  const { answers } = cache
  const known = answers.get(key)
  if (known !== undefined) return known
  const answer = await make()
  // The cache is bounded, because clients control the Accept header.
  if (answers.size < 16) answers.set(key, answer)
  return answer
}

function discovery({ core, path, accept, url }: PathRequest): Promise<Answer> {
  return cached(core, `${path} ${accept} ${path === '/api' ? url : ''}`, async () => {
    const { discoveryResponse } = await import('../discovery/discovery.ts')
    const found = discoveryResponse(path, accept, core.registry.all(), new URL(url).host)
    if (found === undefined) throw nothingAt(core, path.split('/')[2] ?? '')
    return found
  })
}

const YEAR_MS = 365 * 24 * 3_600_000

const movedTo = (location: string): Answer => ({
  status: 301,
  location,
  contentType: 'text/html; charset=utf-8',
  body: `<a href="${location}">Moved Permanently</a>.\n\n`,
})

async function openapi(request: PathRequest): Promise<Answer> {
  const [, , version, ...rest] = request.path.split('/')
  if (version === 'v2' && rest.length === 0) return await openapiVersion2(request)
  if (version !== 'v3') throw noSuchPath()
  const { core, path, accept } = request
  if (accept.includes('protobuf') && !/json|\/\*/.test(accept)) throw notAcceptable(['application/json'])
  const { openapiDocument, openapiHash, openapiIndex } = await import('../openapi/openapi.ts')
  const definitions = core.registry.all()
  if (rest.length === 0) {
    return cached(core, path, async () => ({ status: 200, contentType: JSON_TYPE, body: openapiIndex(definitions) }))
  }
  const document = openapiDocument(rest.join('/'), definitions)
  if (document === undefined) return { status: 404, contentType: '', body: '' }
  const hash = openapiHash(rest.join('/'), definitions)
  const answer = { status: 200, contentType: JSON_TYPE, body: document, etag: `"${hash}"` }
  const asked = request.query.get('hash')
  if (!asked) return answer
  if (asked !== hash) return movedTo(`/openapi/v3/${rest.join('/')}?hash=${hash}`)
  return { ...answer, cacheControl: 'public, immutable', expiresAt: core.now() + YEAR_MS }
}

async function openapiVersion2({ core, accept }: PathRequest): Promise<Answer> {
  const { OPENAPI_V2_PROTOBUF, openapiV2 } = await import('../openapi/openapi-v2.ts')
  const found = openapiV2(accept, core.registry.all())
  if (found === undefined) throw notAcceptable([JSON_TYPE, OPENAPI_V2_PROTOBUF])
  return { status: 200, ...found }
}
