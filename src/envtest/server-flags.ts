/** Which flags of kube-apiserver the embedded server can honour. */
import { ADMISSION_PLUGINS } from '../standalone/index.ts'
import { type Flags, listOf } from './flags.ts'

/** `api-server.ts` turns these into options. */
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

/** These concern logs, capacity, or the address under which pods would reach the server. */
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

/** Each item of these flags must match. */
const LIMITED = new Map([
  ['allow-privileged', anyOf('true')],
  ['anonymous-auth', anyOf('true')],
  ['authorization-mode', anyOf('RBAC')],
  ['enable-priority-and-fairness', anyOf('false')],
  ['service-cluster-ip-range', SERVICE_RANGE],
  ['enable-admission-plugins', anyOf(...ADMISSION_PLUGINS, ...ALWAYS_ON)],
  ['disable-admission-plugins', anyOf(...ADMISSION_PLUGINS)],
  ['feature-gates', anyOf()],
  ['runtime-config', anyOf()],
])

/** The value of an unknown flag is left out, because it may be a secret. */
export function unsupportedFlags(flags: Flags): string[] {
  return [...flags.keys()].flatMap((name) => {
    if (APPLIED.includes(name) || WITHOUT_EFFECT.includes(name)) return []
    const allowed = LIMITED.get(name)
    if (allowed === undefined) return `--${name}`
    return listOf(flags, name).flatMap((item) => (allowed.test(item) ? [] : `--${name}=${item}`))
  })
}
