/**
 * Finds a container engine that can run a node, which needs a privileged container, and reads the engine's pull
 * settings for the node to copy.
 */
import { resolve } from 'node:path'
import { processEnv } from '../../../config.ts'
import { callEngine, type Engine, EngineError, findEngine, remoteAddress } from './engine.ts'
import {
  configuredLoopbackProxies,
  dockerConfigFolder,
  isOnLoopback,
  loopbackProxies,
  usableProxies,
} from './proxies.ts'

/** The settings with which the engine pulls images. They must contain no credentials, because they are stored with each member. */
export interface PullSettings {
  /** The URLs of the mirrors of each registry. */
  readonly mirrors: Readonly<Record<string, readonly string[]>>
  /** The registries and mirrors that may use plain HTTP or an unverified certificate. */
  readonly insecure: readonly string[]
  /** The daemon's proxy variables. */
  readonly proxies: Readonly<Record<string, string>>
}

export interface EngineWarning {
  readonly message: string
  readonly fix: string
}

export interface SuitableEngine {
  readonly engine: Engine
  readonly architecture: 'amd64' | 'arm64'
  readonly pulls: PullSettings
  readonly warnings: readonly EngineWarning[]
}

interface Description extends Omit<SuitableEngine, 'architecture'> {
  readonly platform: string
}

const LIMIT = { timeoutMs: 20_000 }

/**
 * Returns the container engine with its architecture, its pull settings and any warnings.
 * @throws EngineError if no engine answers, or the engine cannot run a node.
 */
export async function findSuitableEngine(): Promise<SuitableEngine> {
  const found = await findEngine()
  const { platform, ...rest } = await (found.name === 'docker' ? describeDocker(found) : describePodman(found))
  const warnings = [...rest.warnings, ...warnOfLoopbackProxies(rest.engine)]
  if (/^linux\/(amd64|x86_64)$/.test(platform)) return { ...rest, warnings, architecture: 'amd64' }
  if (/^linux\/(arm64|aarch64)$/.test(platform))
    return { ...rest, warnings: [...warnings, untested('on arm64')], architecture: 'arm64' }
  throw new EngineError(
    `--containers needs an engine for Linux on amd64 or arm64, and this one is for ${platform}`,
    'leave it out to get simulated pods, or lease from a k3s or vkobe pool',
  )
}

const untested = (where: string): EngineWarning => ({
  message: `--containers has not been tested ${where}`,
  fix: 'if a node does not start, use an engine on Linux with amd64',
})

function warnOfLoopbackProxies(engine: Engine): EngineWarning[] {
  const isInConfig = configuredLoopbackProxies(engine).some((name) => !isReplaced(name))
  const names = [...loopbackProxies(), ...(isInConfig ? ["the proxy in Docker's config.json"] : [])]
  if (names.length === 0) return []
  return [
    {
      message: `nodes and the build of their image do not get ${names.join(', ')}, because a container cannot reach a proxy on loopback`,
      fix: 'if they need a proxy, let it listen on an address that containers reach, and name that address',
    },
  ]
}

/** Reports whether Kobe's environment has a usable proxy under this name, in upper or lower case. */
const isReplaced = (variable: string): boolean =>
  usableProxies().some((name) => name.toUpperCase() === variable.toUpperCase())

async function addressOfDocker(found: Engine): Promise<Engine> {
  const { DOCKER_HOST, DOCKER_TLS_VERIFY, DOCKER_CERT_PATH } = processEnv()
  const host =
    DOCKER_HOST || (await callEngine(found, ['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}'], LIMIT))
  const address = remoteAddress({ ...found, host })
  if (address !== undefined && !DOCKER_HOST)
    throw unnamed(found, `set DOCKER_HOST=${address} to use it, or run \`docker context use default\``)
  const certPath = resolve(DOCKER_CERT_PATH || dockerConfigFolder())
  return { ...found, host, ...(address && DOCKER_TLS_VERIFY && { certPath }) }
}

interface DockerInfo
  extends Readonly<
    Partial<Record<'OSType' | 'Architecture' | 'OperatingSystem' | 'HttpProxy' | 'HttpsProxy' | 'NoProxy', string>>
  > {
  readonly ServerErrors?: readonly string[]
  readonly SecurityOptions?: readonly string[] | null
  readonly RegistryConfig?: { Mirrors?: string[] | null; IndexConfigs?: Record<string, { Secure: boolean }> } | null
}

async function describeDocker(found: Engine): Promise<Description> {
  const engine = await addressOfDocker(found)
  const info: DockerInfo = JSON.parse(await callEngine(engine, ['info', '--format', '{{json .}}'], LIMIT))
  // Some versions of `docker info` exit successfully even if no daemon answers, and report that only in `ServerErrors`.
  if (info.ServerErrors?.length)
    throw new EngineError(
      `docker does not answer: ${info.ServerErrors.join('; ')}`,
      'check that `docker info` works for this user',
    )
  if (info.SecurityOptions?.includes('name=rootless'))
    throw rootless(engine, "use the system's daemon: `docker context use default`")
  const { Mirrors, IndexConfigs = {} } = info.RegistryConfig ?? {}
  const { proxies, warnings } = proxiesOf(info)
  return {
    engine,
    platform: `${info.OSType}/${info.Architecture}`,
    pulls: {
      mirrors: Mirrors?.length ? { 'docker.io': Mirrors } : {},
      insecure: Object.entries(IndexConfigs).flatMap(([name, { Secure }]) => (Secure ? [] : name)),
      proxies,
    },
    warnings,
  }
}

function proxiesOf({
  HttpProxy = '',
  HttpsProxy = '',
  NoProxy = '',
  OperatingSystem = '',
}: DockerInfo): Pick<PullSettings, 'proxies'> & Pick<Description, 'warnings'> {
  // The nodes need no proxy variables under Docker Desktop, because it routes the traffic of containers through its proxy by itself.
  if (OperatingSystem.includes('Docker Desktop')) return { proxies: {}, warnings: [untested('with Docker Desktop')] }
  // The node does not get the daemon's proxies if one of them has a login or is on loopback. `docker info` masks a
  // login, and the node cannot reach the daemon's loopback address.
  if (![HttpProxy, HttpsProxy].some((proxy) => proxy.includes('@') || isOnLoopback(proxy)))
    return { proxies: { HTTP_PROXY: HttpProxy, HTTPS_PROXY: HttpsProxy, NO_PROXY: NoProxy }, warnings: [] }
  const message = "the node cannot use the daemon's proxy, because that has a login or is on loopback"
  return {
    proxies: {},
    warnings: isReplaced('HTTPS_PROXY') ? [] : [{ message, fix: 'set HTTPS_PROXY to a proxy that containers reach' }],
  }
}

interface PodmanRegistry {
  readonly Location?: string
  readonly Insecure?: boolean
  readonly Mirrors?: readonly PodmanRegistry[] | null
}

async function describePodman(found: Engine): Promise<Description> {
  const { CONTAINER_HOST, CONTAINER_CONNECTION } = processEnv()
  const engine = CONTAINER_HOST ? { ...found, host: CONTAINER_HOST } : found
  const howToName = 'unset CONTAINER_CONNECTION, and set CONTAINER_HOST to the address of a Podman that runs as root'
  if (CONTAINER_CONNECTION) throw unnamed(engine, howToName)
  const asRoot = 'run Kobe and `podman build` as root, or use Docker'
  if (!CONTAINER_HOST && process.platform === 'linux' && process.getuid?.() !== 0) throw rootless(engine, asRoot)
  const { host, registries } = JSON.parse(await callEngine(engine, ['info', '--format', 'json'], LIMIT))
  if (host.serviceIsRemote && !CONTAINER_HOST) throw unnamed(engine, howToName)
  if (host.security.rootless) throw rootless(engine, asRoot)
  return { engine, platform: `${host.os}/${host.arch}`, pulls: pullsOfPodman(registries ?? {}), warnings: [] }
}

/**
 * Converts Podman's registry configuration to pull settings. Prefixes with a path or a wildcard are skipped, because
 * containerd has no settings for them.
 */
function pullsOfPodman(registries: Readonly<Record<string, PodmanRegistry>>): PullSettings {
  const entries = Object.entries(registries).filter(([prefix, { Location }]) => Location && !/[/*]/.test(prefix))
  const sourcesOf = (registry: PodmanRegistry): PodmanRegistry[] => [...(registry.Mirrors ?? []), registry]
  const urlOf = ({ Location = '' }: PodmanRegistry): string => `https://${Location.replace('/', '/v2/')}`
  return {
    mirrors: Object.fromEntries(
      entries.map(([prefix, one]) => [
        prefix,
        sourcesOf(one)
          .filter(({ Location }) => Location !== prefix)
          .map(urlOf),
      ]),
    ),
    insecure: entries
      .flatMap(([, one]) => sourcesOf(one))
      .flatMap((one) => (one.Insecure ? new URL(urlOf(one)).host : [])),
    proxies: {},
  }
}

const unnamed = ({ name }: Engine, fix: string): EngineError =>
  new EngineError(`${name} is set to another machine, on which every lease would be root`, fix)

const rootless = ({ name }: Engine, fix: string): EngineError =>
  new EngineError(`${name} is rootless, and a node needs a privileged container`, fix)
