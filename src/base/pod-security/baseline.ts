/** Implements the checks of the `baseline` level of Kubernetes' Pod Security Standards. */

import { isDefaultCapability, SAFE_SYSCTLS } from '../pod-baseline.ts'
import { quoteGo } from '../quote-go.ts'
import {
  both,
  type Check,
  distinct,
  inContainers,
  inContexts,
  named,
  nounFor,
  quoted,
  type SecurityContext,
  unless,
  useFor,
  when,
} from './pod.ts'

function unconfined(profile: SecurityContext['seccompProfile']): string[] {
  return profile === undefined || profile.type === 'RuntimeDefault' || profile.type === 'Localhost'
    ? []
    : [profile.type ?? '']
}

const appArmor: Check = (pod) => {
  const { who, values } = inContexts(pod, ({ appArmorProfile }) => unconfined(appArmorProfile))
  const annotations = Object.entries(pod.annotations)
    .filter(([key]) => key.startsWith('container.apparmor.security.beta.kubernetes.io/'))
    .filter(([, value]) => !/^($|runtime\/default$|localhost\/)/.test(value))
    .map(([key, value]) => `${key}=${quoteGo(value)}`)
  const all = [...values, ...annotations.sort()]
  const setters = both(who, annotations.length === 0 ? '' : nounFor('annotation', annotations))
  return unless(
    setters,
    nounFor('forbidden AppArmor profile', all),
    `must not set AppArmor profile type to ${quoted(all)}`,
  )
}

export const defaultCapabilities: Check = (pod) => {
  const { who, values } = inContainers(pod, ({ securityContext }) =>
    (securityContext?.capabilities?.add ?? []).filter((name) => !isDefaultCapability(name)),
  )
  return unless(
    who,
    'non-default capabilities',
    `must not include ${quoted(values)} in securityContext.capabilities.add`,
  )
}

const hostNamespaces: Check = ({ spec }) => {
  const shared = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((field) => spec[field] === true)
  return shared.length === 0 ? undefined : ['host namespaces', shared.map((field) => `${field}=true`).join(', ')]
}

export const hostPathVolumes: Check = ({ spec }) => {
  const names = (spec.volumes ?? []).filter((volume) => volume['hostPath'] !== undefined).map(({ name }) => name)
  return names.length === 0 ? undefined : ['hostPath volumes', named('volume', names)]
}

const hostPorts: Check = (pod) => {
  const { names, who, values } = inContainers(pod, ({ ports = [] }) =>
    ports.flatMap(({ hostPort = 0 }) => (hostPort === 0 ? [] : [String(hostPort)])),
  )
  return unless(who, 'hostPort', `${useFor(names)} ${nounFor('hostPort', values)} ${values.join(', ')}`)
}

const probeHosts: Check = (pod) => {
  if (pod.minor < 34) return undefined
  const { names, values } = inContainers(pod, ({ livenessProbe, readinessProbe, startupProbe, lifecycle }) =>
    [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
      .flatMap((handler) => [handler?.httpGet?.host ?? '', handler?.tcpSocket?.host ?? ''])
      .filter((host) => host !== ''),
  )
  if (names.length === 0) return undefined
  const reason = 'probe or lifecycle host'
  return [reason, `${named('container', distinct(names))} ${useFor(names)} ${named(reason, values)}`]
}

const privileged: Check = (pod) => {
  const { who } = inContainers(pod, ({ securityContext }) => when(securityContext?.privileged === true))
  return unless(who, 'privileged', 'must not set securityContext.privileged=true')
}

export const defaultProcMount: Check = (pod) => {
  const { who, values } = inContainers(pod, ({ securityContext }) =>
    [securityContext?.procMount ?? 'Default'].filter((type) => type !== 'Default'),
  )
  return unless(who, 'procMount', `must not set securityContext.procMount to ${quoted(values)}`)
}

/** Wraps a check so that it skips pods with their own user namespace (`hostUsers: false`), which are exempt since Kubernetes 1.35. */
export function withHostUsers(check: Check): Check {
  return (pod) => (pod.minor >= 35 && pod.spec.hostUsers === false ? undefined : check(pod))
}

export const procMount = withHostUsers(defaultProcMount)

/** Maps each allowed value to the Kubernetes minor version that first allowed it. */
type Allowed = ReadonlyMap<string, number>

const isAllowed = (allowed: Allowed, value: string, minor: number): boolean =>
  allowed.has(value) && minor >= (allowed.get(value) ?? 0)

const SELINUX_TYPES: Allowed = new Map([
  ['', 0],
  ['container_t', 0],
  ['container_init_t', 0],
  ['container_kvm_t', 0],
  ['container_engine_t', 31],
])

const seLinux: Check = (pod) => {
  const types = ({ seLinuxOptions }: SecurityContext): string[] =>
    [seLinuxOptions?.type ?? ''].filter((type) => !isAllowed(SELINUX_TYPES, type, pod.minor))
  const fields = ({ seLinuxOptions }: SecurityContext): string[] =>
    (['user', 'role'] as const).filter((field) => (seLinuxOptions?.[field] ?? '') !== '')
  const { who } = inContexts(pod, (context) => [...types(context), ...fields(context)])
  const { values } = inContexts(pod, types)
  const problems = [
    ...(values.length === 0 ? [] : [named('type', values)]),
    ...inContexts(pod, fields)
      .values.toReversed()
      .map((field) => `${field} may not be set`),
  ]
  return unless(who, 'seLinuxOptions', `set forbidden securityContext.seLinuxOptions: ${problems.join('; ')}`)
}

/** Checks the seccomp annotations, which selected a pod's profile before Kubernetes 1.19. */
const seccompAnnotations: Check = ({ annotations, containers }) => {
  const keys = containers.map(({ name }) => `container.seccomp.security.alpha.kubernetes.io/${name}`)
  const found = distinct(['seccomp.security.alpha.kubernetes.io/pod', ...keys]).flatMap((key) => {
    const value = annotations[key]
    return value === undefined || /^((runtime|docker)\/default$|localhost\/)/.test(value)
      ? []
      : [`${key}=${quoteGo(value)}`]
  })
  return found.length === 0
    ? undefined
    : ['seccompProfile', `forbidden ${nounFor('annotation', found)} ${found.join(', ')}`]
}

export const confinedSeccomp: Check = (pod) => {
  if (pod.minor < 19) return seccompAnnotations(pod)
  const { who, values } = inContexts(pod, ({ seccompProfile }) => unconfined(seccompProfile))
  return unless(who, 'seccompProfile', `must not set securityContext.seccompProfile.type to ${quoted(values)}`)
}

const sysctls: Check = ({ spec, minor }) => {
  const names = (spec.securityContext?.sysctls ?? []).map(({ name }) => name)
  const unsafe = names.filter((name) => !isAllowed(SAFE_SYSCTLS, name, minor))
  return unsafe.length === 0 ? undefined : ['forbidden sysctls', unsafe.join(', ')]
}

const hostProcess: Check = (pod) => {
  const { who } = inContexts(pod, ({ windowsOptions }) => when(windowsOptions?.hostProcess === true))
  return unless(who, 'hostProcess', 'must not set securityContext.windowsOptions.hostProcess=true')
}

/** The checks of the `baseline` level, in the order in which their violations are reported. */
export const BASELINE: readonly Check[] = [
  appArmor,
  defaultCapabilities,
  hostNamespaces,
  hostPathVolumes,
  hostPorts,
  probeHosts,
  privileged,
  procMount,
  seLinux,
  confinedSeccomp,
  sysctls,
  hostProcess,
]
