/** Implements the checks of the `restricted` level of Kubernetes' Pod Security Standards. */
import {
  BASELINE,
  confinedSeccomp,
  defaultCapabilities,
  defaultProcMount,
  hostPathVolumes,
  procMount,
  withHostUsers,
} from './baseline.ts'
import {
  type Check,
  distinct,
  inContainers,
  inContexts,
  named,
  quoted,
  type Subject,
  unless,
  useFor,
  when,
} from './pod.ts'

/** Wraps a check of a Linux-only setting so that it skips Windows pods, which are exempt since Kubernetes 1.25. */
function onLinux(check: Check): Check {
  return (pod) => (pod.minor >= 25 && pod.spec.os?.name === 'windows' ? undefined : check(pod))
}

const noEscalation: Check = (pod) => {
  const { who } = inContainers(pod, ({ securityContext }) => when(securityContext?.allowPrivilegeEscalation !== false))
  return unless(who, 'allowPrivilegeEscalation != false', 'must set securityContext.allowPrivilegeEscalation=false')
}

const noCapabilities: Check = (pod) => {
  const keeping = inContainers(pod, ({ securityContext }) =>
    when(!securityContext?.capabilities?.drop?.includes('ALL')),
  )
  const adding = inContainers(pod, ({ securityContext }) =>
    (securityContext?.capabilities?.add ?? []).filter((name) => name !== 'NET_BIND_SERVICE'),
  )
  const details = [
    keeping.who && `${keeping.who} must set securityContext.capabilities.drop=["ALL"]`,
    adding.who && `${adding.who} must not include ${quoted(adding.values)} in securityContext.capabilities.add`,
  ].filter((detail) => detail !== '')
  return details.length === 0 ? undefined : ['unrestricted capabilities', details.join('; ')]
}

const SAFE_VOLUMES = 'configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(
  ' ',
)

const safeVolumes: Check = ({ spec }) => {
  const unsafe = (spec.volumes ?? []).filter((volume) => !SAFE_VOLUMES.some((source) => source in volume))
  if (unsafe.length === 0) return undefined
  const names = unsafe.map(({ name }) => name)
  const types = distinct(unsafe.map((volume) => Object.keys(volume).find((key) => key !== 'name') ?? 'unknown'))
  return [
    'restricted volume types',
    `${named('volume', names)} ${useFor(names)} ${named('restricted volume type', types)}`,
  ]
}

/**
 * Returns a phrase that names the containers for which neither the container nor the pod sets `field`, or an empty
 * string if there are none.
 */
function lacking(pod: Subject, field: 'runAsNonRoot' | 'seccompProfile'): string {
  if (pod.spec.securityContext?.[field] !== undefined) return ''
  const { who } = inContainers(pod, ({ securityContext }) => when(securityContext?.[field] === undefined))
  return who && `pod or ${who}`
}

const nonRoot: Check = (pod) => {
  const reason = 'runAsNonRoot != true'
  const { who } = inContexts(pod, ({ runAsNonRoot }) => when(runAsNonRoot === false))
  return (
    unless(who, reason, 'must not set securityContext.runAsNonRoot=false') ??
    unless(lacking(pod, 'runAsNonRoot'), reason, 'must set securityContext.runAsNonRoot=true')
  )
}

const nonRootUser: Check = (pod) =>
  unless(inContexts(pod, ({ runAsUser }) => when(runAsUser === 0)).who, 'runAsUser=0', 'must not set runAsUser=0')

const explicitSeccomp: Check = (pod) =>
  confinedSeccomp(pod) ??
  unless(
    lacking(pod, 'seccompProfile'),
    'seccompProfile',
    'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"',
  )

/**
 * The checks that `restricted` adds, in the order in which their violations are reported. `since` is the first
 * Kubernetes minor version with the check. `replaces` is a `baseline` check that is left out, because it would report
 * the same field.
 */
const RESTRICTED: readonly { since: number; check: Check; replaces?: Check }[] = [
  { since: 8, check: onLinux(noEscalation) },
  { since: 22, check: onLinux(noCapabilities), replaces: defaultCapabilities },
  { since: 35, check: defaultProcMount, replaces: procMount },
  { since: 0, check: safeVolumes, replaces: hostPathVolumes },
  { since: 0, check: withHostUsers(nonRoot) },
  { since: 23, check: withHostUsers(nonRootUser) },
  { since: 19, check: onLinux(explicitSeccomp), replaces: confinedSeccomp },
]

export function restrictedChecks(minor: number): Check[] {
  const own = RESTRICTED.filter(({ since }) => since <= minor)
  const kept = BASELINE.filter((check) => !own.some(({ replaces }) => replaces === check))
  return [...kept, ...own.map(({ check }) => check)]
}
