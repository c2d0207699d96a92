/** Translates where a pod may run. The pool has the last word, and terms about pods select only this guest's. */
import type { Namespace } from '../../api/builtin/core.ts'
import type { PodAffinity } from '../../api/builtin/generated/types.ts'
import type { Affinity, Pod, PodAffinityTerm, PodSpec, SpreadConstraint, Toleration } from '../../api/builtin/pod.ts'
import { controllerOf } from '../../api/resource.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { DAEMON_TOLERATIONS, NO_EXECUTE, NOT_READY_TAINT, UNREACHABLE_TAINT } from '../placement/taints.ts'
import type { Findings } from './allow-list.ts'
import { hostSelector } from './labels.ts'
import type { Surroundings } from './plan.ts'

export interface PlacementInput extends Surroundings {
  readonly guest: Pod
  /** All namespaces of the guest. Called only for a `namespaceSelector`. */
  readonly namespaces: () => readonly Namespace[]
}

/** Reports what the pool's policy overrides. */
export function judgePlacement({ guest, settings: { policy } }: PlacementInput, { dropped, refused }: Findings): void {
  const { nodeSelector, tolerations = [], priorityClassName, runtimeClassName } = guest.spec
  const differs = (own: string | undefined, pools: string | undefined): boolean => Boolean(own) && own !== pools
  for (const [key, value] of Object.entries(policy.nodeSelector ?? {})) {
    if (differs(nodeSelector?.[key], value)) dropped.push(`spec.nodeSelector.${key}`)
  }
  const pools = new Set(policy.tolerations?.map(canonicalJson))
  // The controller adds these to every pod of a DaemonSet, so a warning would name nothing that its user wrote.
  const isAdded = ({ key }: Toleration): boolean =>
    controllerOf(guest)?.kind === 'DaemonSet' && DAEMON_TOLERATIONS.some((one) => one.key === key)
  const isSilent = (one: Toleration): boolean => isAboutOutage(one) || isAdded(one) || pools.has(canonicalJson(one))
  dropped.push(...tolerations.flatMap((one, index) => (isSilent(one) ? [] : [`spec.tolerations[${index}]`])))
  if (differs(priorityClassName, policy.priorityClassName)) dropped.push('spec.priorityClassName')
  // A pod that asks for a sandbox must not run without it.
  if (differs(runtimeClassName, policy.runtimeClassName)) refused.push('spec.runtimeClassName (the pool sets it)')
}

/** `spec` has passed the allow-list. */
export function hostPlacement(spec: PodSpec, input: PlacementInput): Partial<PodSpec> {
  const { guest, settings } = input
  const { nodeSelector, tolerations = [], priorityClassName, runtimeClassName } = settings.policy
  return omitUndefined({
    nodeSelector: { ...spec.nodeSelector, ...nodeSelector },
    tolerations: [...outageTolerations(guest), ...tolerations],
    affinity: hostAffinity(spec.affinity ?? {}, input),
    topologySpreadConstraints: spec.topologySpreadConstraints?.map((one) => hostSpread(one, guest)),
    priorityClassName,
    runtimeClassName,
  })
}

const isAboutOutage = ({ key, effect }: Toleration): boolean =>
  (key === NOT_READY_TAINT || key === UNREACHABLE_TAINT) && (effect || NO_EXECUTE) === NO_EXECUTE

/**
 * A guest may choose how long its pods stay on a node that is down. It may not tolerate a cordon, as its DaemonSets do: the host
 * drains those pods like any other, and they would come straight back.
 */
export const outageTolerations = ({ spec: { tolerations = [] } }: Pod): Toleration[] =>
  tolerations
    .filter(isAboutOutage)
    .map(({ key, tolerationSeconds }) =>
      omitUndefined({ key, operator: 'Exists', effect: NO_EXECUTE, tolerationSeconds }),
    )

function hostAffinity({ nodeAffinity, podAffinity, podAntiAffinity }: Affinity, input: PlacementInput): Affinity {
  const { nodeName } = input.guest.spec
  // On the host, a `nodeName` would pass by the scheduler, and so by taints and cordons.
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName ?? ''] }] }]
  return omitUndefined({
    nodeAffinity: nodeName ? { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } : nodeAffinity,
    podAffinity: podAffinity && hostPodAffinity(podAffinity, input),
    podAntiAffinity: podAntiAffinity && hostPodAffinity(podAntiAffinity, input),
  })
}

function hostPodAffinity(affinity: PodAffinity, input: PlacementInput): PodAffinity {
  const required = affinity.requiredDuringSchedulingIgnoredDuringExecution
  const preferred = affinity.preferredDuringSchedulingIgnoredDuringExecution
  return omitUndefined({
    requiredDuringSchedulingIgnoredDuringExecution: required?.map((term) => hostTerm(term, input)),
    preferredDuringSchedulingIgnoredDuringExecution: preferred?.map((one) => ({
      ...one,
      podAffinityTerm: hostTerm(one.podAffinityTerm, input),
    })),
  })
}

function hostTerm(term: PodAffinityTerm, input: PlacementInput): PodAffinityTerm {
  const { topologyKey, labelSelector } = term
  if (labelSelector === undefined) return { topologyKey }
  return { topologyKey, labelSelector: hostSelector(namespacesOf(term, input), labelSelector) }
}

function namespacesOf(term: PodAffinityTerm, input: PlacementInput): readonly string[] | 'all' {
  const { namespaces = [], namespaceSelector: selector } = term
  if (selector === undefined) return namespaces.length > 0 ? namespaces : [input.guest.metadata.namespace ?? '']
  if (Object.keys({ ...selector.matchLabels, ...selector.matchExpressions }).length === 0) return 'all'
  const selected = input.namespaces().filter(({ metadata }) => selectorMatches(selector, metadata.labels))
  return [...new Set([...namespaces, ...selected.map(({ metadata }) => metadata.name)])].sort()
}

function hostSpread({ matchLabelKeys = [], labelSelector, ...rest }: SpreadConstraint, pod: Pod): SpreadConstraint {
  if (labelSelector === undefined) return rest
  const { namespace = '', labels = {} } = pod.metadata
  const own = Object.entries(labels).filter(([key]) => matchLabelKeys.includes(key))
  const matchExpressions = [
    ...(labelSelector.matchExpressions ?? []),
    ...own.map(([key, value]) => ({ key, operator: 'In', values: [value] })),
  ]
  return { ...rest, labelSelector: hostSelector([namespace], { ...labelSelector, matchExpressions }) }
}
