/**
 * Reads and validates Kobe's environment variables. Other files should reach `process.env` through `processEnv`.
 * A flag overrides a variable, and a variable overrides a configuration file.
 */
import { isIP } from 'node:net'
import { homedir } from 'node:os'

/** Settings from the environment. An optional field is absent if its variable is unset or empty and has no default. */
export interface Environment {
  /** `KOBE_ENDPOINT`: base URL of the HTTP API. */
  readonly endpoint?: string
  /** `KOBE_TOKEN`: bearer token for the HTTP API. */
  readonly token?: string
  /** `KOBE_CA`: path of the PEM file with the endpoint's CA. */
  readonly ca?: string
  /** `KOBE_TARGET`: name of a configured target of the CLI. */
  readonly target?: string
  /** The user's home directory: `HOME`, else `USERPROFILE`, else what the operating system reports. */
  readonly home: string
  /** `XDG_CONFIG_HOME`, default `<home>/.config`. */
  readonly configHome: string
  /** The editor that `kobe config edit` starts: `VISUAL`, else `EDITOR`. */
  readonly editor?: string
  /** `BROWSER`: the program with which `kobe login` opens an address. */
  readonly browser?: string
  /** `SSH_AUTH_SOCK`: the socket of the SSH agent. On Windows, the default is the pipe of OpenSSH's agent. */
  readonly sshAgent?: string
  /** `NO_COLOR` is set (to anything but the empty string). */
  readonly noColor: boolean
  /** Whether to print progress line by line instead of redrawing it. True if `NO_COLOR` or `CI` is set, or `TERM` is `dumb`. */
  readonly plainTerminal: boolean
  /** Whether `CI` is set. In CI nobody can answer a prompt, even if the job has a terminal. */
  readonly isCi: boolean
  /** `OPERATOR_NAMESPACE`, default `kobe-system`. */
  readonly namespace: string
  /** `KOBE_LOG_LEVEL`: debug, info, warn or error; default info. */
  readonly logLevel: LogLevel
  /** `KUBECONFIG`: default of `kobe operator --kubeconfig`. */
  readonly kubeconfig?: string
  /** `GITHUB_ENV`: the file from which GitHub Actions reads variables for later steps. Its format has no quoting. */
  readonly githubEnv?: string
  /** `KOBE_SYNC_IMAGE`: the image of the syncer in vkobe members. It is part of their spec hash, so a change replaces them. */
  readonly syncImage?: string
  /** `KOBE_SYNC_ARCH`: the CPU architecture of the nodes that can run the image in `KOBE_SYNC_IMAGE`. */
  readonly syncArch?: string
  /** `KOBE_ALLOW_UNISOLATED`: whether vkobe pools lease on a host that does not enforce NetworkPolicies. */
  readonly allowsUnisolated?: true
  /** `KOBE_NODE_NAME`: the Node this process runs on (downward API, `spec.nodeName`). Node operations handle it last. */
  readonly nodeName?: string
  /** `KOBE_HAND_OVER=true`: the pod's Job starts a next pod after the exit code 15. */
  readonly handsOver: boolean
  /** `KOBE_STATE_DIR`, default `.kobe` in the working directory. */
  readonly stateDir: string
  /** Whether the process runs in a pod, which is the case if `KUBERNETES_SERVICE_HOST` is set. */
  readonly inCluster: boolean
}

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const
export type LogLevel = (typeof LOG_LEVELS)[number]

/** The error for an invalid variable or flag. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
}

/** Returns the environment variables of this process. */
export const processEnv = (): Variables => process.env

export type Variables = Readonly<Record<string, string | undefined>>

const WINDOWS_AGENT = String.raw`\\.\pipe\openssh-ssh-agent`

export function readEnvironment(env: Variables): Environment {
  const home = env['HOME'] || env['USERPROFILE'] || systemHome()
  return {
    ...optional('endpoint', env['KOBE_ENDPOINT']),
    ...optional('token', env['KOBE_TOKEN']),
    ...optional('ca', env['KOBE_CA']),
    ...optional('target', env['KOBE_TARGET']),
    home,
    configHome: env['XDG_CONFIG_HOME'] || `${home}/.config`,
    ...optional('editor', env['VISUAL'] || env['EDITOR']),
    ...optional('browser', env['BROWSER']),
    ...optional('sshAgent', env['SSH_AUTH_SOCK'] || (process.platform === 'win32' ? WINDOWS_AGENT : undefined)),
    noColor: isSet(env['NO_COLOR']),
    plainTerminal: isSet(env['NO_COLOR']) || isSet(env['CI']) || env['TERM'] === 'dumb',
    isCi: isSet(env['CI']),
    namespace: env['OPERATOR_NAMESPACE'] || 'kobe-system',
    logLevel: parseLogLevel(env['KOBE_LOG_LEVEL'] || 'info', 'KOBE_LOG_LEVEL'),
    ...optional('kubeconfig', env['KUBECONFIG']),
    ...optional('githubEnv', env['GITHUB_ENV']),
    ...optional('syncImage', env['KOBE_SYNC_IMAGE']),
    ...optional('syncArch', env['KOBE_SYNC_ARCH']),
    ...(env['KOBE_ALLOW_UNISOLATED'] === 'true' && { allowsUnisolated: true }),
    ...optional('nodeName', env['KOBE_NODE_NAME']),
    handsOver: env['KOBE_HAND_OVER'] === 'true',
    stateDir: env['KOBE_STATE_DIR'] || '.kobe',
    inCluster: Boolean(env['KUBERNETES_SERVICE_HOST']),
  }
}

const isSet = (value: string | undefined): boolean => (value ?? '') !== ''

/** Returns the user's home directory, or `.`. `homedir` throws if the user has no passwd entry, as in some containers. */
function systemHome(): string {
  try {
    return homedir() || '.'
  } catch {
    return '.'
  }
}

export function parseLogLevel(text: string, source: string): LogLevel {
  const level = LOG_LEVELS.find((known) => known === text)
  if (level !== undefined) return level
  throw new ConfigError(`${source}=${text} is not a log level; use one of ${LOG_LEVELS.join(', ')}`)
}

/** Parses the TCP port that a flag gives. Port 0 selects a free one. */
export function parsePort(text: string, source: string): number {
  const port = Number(text)
  if (/^\d+$/.test(text) && port <= 65_535) return port
  throw new ConfigError(`${source} ${text} is not a port; use a whole number from 0 (any free port) to 65535`)
}

/**
 * Reads `KOBE_WEBHOOK_ALLOW`: the comma-separated IP addresses and CIDR ranges at which embedded clusters may call
 * webhooks.
 * @param withLoopback whether to allow loopback too, which is safe if all users of this Kobe are on its own machine
 */
export function readWebhookAllow(env: Variables, withLoopback: boolean): string[] {
  const ranges = (env['KOBE_WEBHOOK_ALLOW'] ?? '').split(/[\s,]+/).filter((range) => range !== '')
  const wrong = ranges.find((range) => !isRange(range))
  if (wrong === undefined) return [...(withLoopback ? ['127.0.0.0/8', '::1'] : []), ...ranges]
  throw new ConfigError(
    `KOBE_WEBHOOK_ALLOW has the entry ${wrong}; use IP addresses or CIDR ranges, such as 10.0.0.7,10.1.0.0/16`,
  )
}

/**
 * Reads the settings for fetching Helm charts. `KOBE_CHART_HOSTS` lists the hosts of non-public chart repositories,
 * separated by commas. Helm inherits only PATH and the proxy and CA variables, so the only secret that it can see there
 * is a proxy's password.
 */
export function readChartSettings(env: Variables, isLocal: boolean) {
  const passed = Object.entries(env).filter(([name]) => /^(PATH|(HTTPS?|NO)_PROXY|SSL_CERT_(FILE|DIR))$/i.test(name))
  return {
    env: Object.fromEntries(passed),
    extraCas: env['NODE_EXTRA_CA_CERTS'],
    hosts: env['KOBE_CHART_HOSTS']?.toLowerCase().match(/[^\s,]+/g) ?? [],
    isLocal,
  }
}

function isRange(text: string): boolean {
  const [, address = '', bits = '0'] = /^([\d.:a-f]+)(?:\/(\d{1,3}))?$/i.exec(text) ?? []
  return isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)
}

function optional<K extends string>(key: K, value: string | undefined): { [P in K]?: string } {
  return value === undefined || value === '' ? {} : ({ [key]: value } as { [P in K]?: string })
}
