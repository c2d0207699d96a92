/**
 * Translates a guest pod's scheduling constraints for the host. The pool's policy overrides the pod's own settings, and
 * pod affinity and spread constraints are rewritten to select only this guest's pods.
 */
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
  /** Returns all namespaces of the guest. It is called only for a `namespaceSelector`. */
  readonly namespaces: () => readonly Namespace[]
}

/** Adds to the findings each scheduling field of the pod that the pool's policy overrides or forbids. */
export function judgePlacement({ guest, settings: { policy } }: PlacementInput, { dropped, refused }: Findings): void {
  const { nodeSelector, tolerations = [], priorityClassName, runtimeClassName } = guest.spec
  const differs = (own: string | undefined, pools: string | undefined): boolean => Boolean(own) && own !== pools
  for (const [key, value] of Object.entries(policy.nodeSelector ?? {})) {
    if (differs(nodeSelector?.[key], value)) dropped.push(`spec.nodeSelector.${key}`)
  }
  const pools = new Set(policy.tolerations?.map(canonicalJson))
  // The DaemonSet controller adds these tolerations to all of its pods. They are dropped without a warning, because the
  // user did not write them.
  const isAdded = ({ key }: Toleration): boolean =>
    controllerOf(guest)?.kind === 'DaemonSet' && DAEMON_TOLERATIONS.some((one) => one.key === key)
  const isSilent = (one: Toleration): boolean => isAboutOutage(one) || isAdded(one) || pools.has(canonicalJson(one))
  dropped.push(...tolerations.flatMap((one, index) => (isSilent(one) ? [] : [`spec.tolerations[${index}]`])))
  if (differs(priorityClassName, policy.priorityClassName)) dropped.push('spec.priorityClassName')
  // A different runtime class is refused instead of dropped, because a pod that asks for a sandbox must not run without it.
  if (differs(runtimeClassName, policy.runtimeClassName)) refused.push('spec.runtimeClassName (the pool sets it)')
}

/** Returns the scheduling fields of the host pod. `spec` must already have been filtered by the allow-list. */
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
 * Returns the only tolerations of a guest pod that are copied to the host: those that set how long it stays on a node
 * that is down. A cordon must not be tolerated, although DaemonSet pods do so, because the host drains these pods like
 * any other and they would come straight back.
 */
export const outageTolerations = ({ spec: { tolerations = [] } }: Pod): Toleration[] =>
  tolerations
    .filter(isAboutOutage)
    .map(({ key, tolerationSeconds }) =>
      omitUndefined({ key, operator: 'Exists', effect: NO_EXECUTE, tolerationSeconds }),
    )

function hostAffinity({ nodeAffinity, podAffinity, podAntiAffinity }: Affinity, input: PlacementInput): Affinity {
  const { nodeName } = input.guest.spec
  // `nodeName` becomes a node affinity, because on the host it would bypass the scheduler, and with it taints and cordons.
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

/** Resolves a `namespaceSelector` when the pod is copied, so the term does not match namespaces that are created later. */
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
