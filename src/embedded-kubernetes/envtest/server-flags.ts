/** Which flags of kube-apiserver the embedded server can honour. */
import { ADMISSION_PLUGINS, servedRelease } from '../standalone/index.ts'
import { type Flags, listOf } from './flags.ts'

/**
 * The flags that are accepted with any value. `api-server.ts` turns them into the server's options, except for
 * `service-account-key-file`, which it does not read.
 */
const APPLIED = [
  'bind-address',
  'cert-dir',
  'client-ca-file',
  'etcd-servers',
  'secure-port',
  'service-account-issuer',
  'service-account-key-file',
  'service-account-signing-key-file',
  'tls-cert-file',
  'tls-private-key-file',
]

/**
 * The flags that are accepted and ignored, because they concern only logs, profiling, capacity, shutdown, or the
 * address at which pods would reach the server.
 */
const WITHOUT_EFFECT = [
  'advertise-address',
  'endpoint-reconciler-type',
  'logging-format',
  'max-mutating-requests-inflight',
  'max-requests-inflight',
  'profiling',
  'shutdown-watch-termination-grace-period',
  'v',
  'vmodule',
]

const ALWAYS_ON = ['NamespaceLifecycle', 'Priority', 'DefaultTolerationSeconds']

const anyOf = (...values: readonly string[]): RegExp => new RegExp(`^(${values.join('|')})$`)

export const SERVICE_RANGE = /^[\d.]+\/(1[2-9]|2\d)$/

/** The flags that are supported with only some values. Each comma-separated item of the value must pass the flag's test. */
const LIMITED = new Map<string, { test(item: string): boolean }>([
  ['feature-gates', { test: isUsualGate }],
  ['runtime-config', { test: isUsualApi }],
  ['allow-privileged', anyOf('true')],
  ['anonymous-auth', anyOf('true')],
  ['authorization-mode', anyOf('RBAC')],
  ['enable-priority-and-fairness', anyOf('false')],
  ['service-cluster-ip-range', SERVICE_RANGE],
  ['enable-admission-plugins', anyOf(...ADMISSION_PLUGINS, ...ALWAYS_ON)],
  ['disable-admission-plugins', anyOf(...ADMISSION_PLUGINS)],
])

const AUDIT = /^audit-/
const ALL_APIS = /^api\/(all|alpha|beta)(=true)?$/

/** Returns a warning for each feature that the flags ask for and the server lacks, but that does not keep it from starting. */
export function missingParts(flags: Flags): string[] {
  return [
    ...([...flags.keys()].some((name) => AUDIT.test(name))
      ? ['the audit flags have no effect: no audit log is written or sent']
      : []),
    ...listOf(flags, 'runtime-config')
      .filter((item) => ALL_APIS.test(item))
      .map((item) => `--runtime-config=${item} has no effect: no alpha or beta API is served`),
  ]
}

/**
 * Reports whether a --runtime-config item, such as `batch/v1=true`, is accepted. An item that matches what the server
 * serves anyway is accepted. So are `api/all`, `api/alpha` and `api/beta` when turned on, which only cause a warning.
 */
function isUsualApi(item: string): boolean {
  const [name = '', value = 'true'] = item.split('=')
  if (ALL_APIS.test(item)) return true
  if (/^api\/(all|ga|v1)$/.test(name)) return value === 'true'
  const isServed = servedRelease().apis.includes(name)
  return value === String(isServed)
}

function isUsualGate(item: string): boolean {
  const [name = '', value = ''] = item.split('=').map((part) => part.trim())
  const isOn = /^(1|t|true)$/i.test(value)
  return (isOn || /^(0|f|false)$/i.test(value)) && servedRelease().featureGates[name] === isOn
}

/** Returns the flags that the server cannot honour. The value of an unknown flag is left out, because it may be a secret. */
export function unsupportedFlags(flags: Flags): string[] {
  return [...flags.keys()].flatMap((name) => {
    if (APPLIED.includes(name) || WITHOUT_EFFECT.includes(name) || AUDIT.test(name)) return []
    const allowed = LIMITED.get(name)
    if (allowed === undefined) return `--${name}`
    return listOf(flags, name).flatMap((item) => (allowed.test(item) ? [] : `--${name}=${item}`))
  })
}
