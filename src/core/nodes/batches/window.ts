/**
 * Decides when a batch is a sliding window, in which the next worker begins as soon as a place is free, and when no
 * node may begin. A window that takes no further node ends like any batch.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import type { Batch } from '../../../api/v1alpha1/batch-status.ts'
import { memoize } from '../../../base/memoize.ts'
import { daemonsProblem } from '../availability/daemons.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { createdAt } from '../availability/pod-health.ts'
import { podState } from '../availability/pod-state.ts'
import { failingOnTargets } from '../availability/proof/moved-pods.ts'
import { isTrialOverdue } from '../availability/proof/proof.ts'
import { hasPassedSoak, hasServiceSoak } from '../availability/proof/service-soak.ts'
import { hasTrials } from '../availability/proof/untried.ts'
import { openNodeChecks, returnedNodes } from '../availability/proof/watched-nodes.ts'
import { creationRefusal } from '../availability/refusals/refusals.ts'
import { disturbedWorkloads, type WorkloadHealth } from '../availability/workload-health.ts'
import type { ClusterNode } from '../model.ts'
import { clusterRecoveryChecks, resultOfCheck, serviceChecks } from '../state/checks.ts'
import { makesRoom } from '../state/make-room.ts'
import { isHeld, isStaying } from '../state/node-progress.ts'
import { isThroughCloudStack } from '../state/operation.ts'
import { momentOf, type RunFacts } from '../state/run-facts.ts'
import { surges } from '../state/surge.ts'
import { nodesAwaitingReplacement } from './replacements.ts'
import { isRepeat } from './signals.ts'

/** The cases in which a rule needs a moment without a node in progress, so that nodes go in batches. */
const NEEDS_BATCHES: Readonly<Record<string, (facts: RunFacts, members: readonly ClusterNode[]) => boolean>> = {
  upgradesScaleDownsAndDrills: ({ profile }) => !profile.slides,
  controlAndEtcdNodes: (_facts, members) => members.some(({ type }) => type !== 'worker'),
  repairs: (facts, members) => members.some((member) => isRepeat(facts, [member])),
  cloudStack: ({ spec, observed }) => spec.provider.type === 'cloudstack' || isThroughCloudStack(observed.operation),
  bakeTime: ({ spec }) => spec.pace.bakeTime !== undefined,
  roomMadeFirst: makesRoom,
  recoveryOfTheCluster: (facts) => clusterRecoveryChecks(facts).length > 0,
  // A scaling group does not say which new machine replaces which old one.
  replacementsWithoutName: (facts, members) =>
    facts.profile.launchesMachines && (facts.observed.capabilities.scalingGroups === true || !surges(facts, members)),
}

export const needsBatches = (facts: RunFacts, members: readonly ClusterNode[]): boolean =>
  Object.values(NEEDS_BATCHES).some((applies) => applies(facts, members))

/** Returns the `window` of a batch that begins with these nodes, or undefined if no node may join it. */
export const windowFor = (
  facts: RunFacts,
  members: readonly ClusterNode[],
  rank: string | undefined,
): Batch['window'] => (rank === undefined || needsBatches(facts, members) ? undefined : { rank, joined: 0 })

/** How long a moved pod may be unready before no further node begins. */
const MAX_START_MS = 120_000

const shortWorkloads = memoize((facts: RunFacts): WorkloadHealth[] =>
  facts.requires.readyPods ? disturbedWorkloads(facts).filter(({ shortage }) => shortage) : [],
)

function isStuck(
  facts: RunFacts,
  { workload, unready, uncreated, terminating, withoutPrimary }: WorkloadHealth,
): boolean {
  const isLate = (pod: TrimmedPod): boolean =>
    podState(facts, pod).kind === 'Failing' || facts.now >= createdAt(pod) + MAX_START_MS
  const lacksPods = uncreated > 0 && (terminating.length + unready.length === 0 || !!creationRefusal(facts, workload))
  return unready.some(isLate) || lacksPods || withoutPrimary !== undefined
}

function hasServiceSuffered(facts: RunFacts): boolean {
  if (!hasServiceSoak(facts)) return false
  const passesSince = serviceChecks(facts).map((check) => resultOfCheck(facts, check).streak?.from ?? facts.now)
  const isRecent = Math.max(...passesSince) > momentOf(facts.batch?.startedAt, 0)
  return !facts.lock.serviceProven || !hasPassedSoak(facts, 0) || (isRecent && shortWorkloads(facts).length > 0)
}

/** Returns true once a node has the present change. The count of finished nodes includes those from before a resume. */
export const hasFinishedNode = ({ profile, lock }: RunFacts): boolean =>
  profile.fate === 'Returns' ? lock.changed !== undefined : Boolean(lock.done)

/** What keeps any node from beginning, beside the preflight checks. The keys are shown to the user. */
const CLOSES_WINDOW: Readonly<Record<string, (facts: RunFacts) => boolean>> = {
  'a node has failed': ({ batch, lock }) =>
    (lock.freeze ?? lock.suspicion ?? batch?.nodes.find(({ failed }) => failed)) !== undefined,
  'the first node goes alone': (facts) => !hasFinishedNode(facts) && facts.spec.pace.canary !== 'Off',
  'no moved pod has proven the change yet': (facts) =>
    hasTrials(facts) && (!facts.lock.proven || isTrialOverdue(facts)),
  'an evicted pod has no node': (facts) =>
    displacedPods(facts).some((pod) => podState(facts, pod).kind === 'Unschedulable' && !podState(facts, pod).excuse),
  'a moved pod is not Ready': (facts) =>
    failingOnTargets(facts) !== undefined || shortWorkloads(facts).some((one) => isStuck(facts, one)),
  'a DaemonSet is not Ready on a finished node': (facts) => daemonsProblem(facts) !== undefined,
  'the service checks have yet to pass a whole soak': hasServiceSuffered,
  // A batch remembers one restart of each Deployment, and a joining node may need another.
  'a Deployment has started its new pod first': ({ batch }) => batch?.startedFirst !== undefined,
}

export const whyWindowIsClosed = (facts: RunFacts): string | undefined =>
  Object.entries(CLOSES_WINDOW).find(([, applies]) => applies(facts))?.[0]

/** Returns those of `placeHolders` whose turn is not over. Finding them needs no look at the pods. */
export const nodesInTurn = ({ batch, byName }: RunFacts): Batch['nodes'] =>
  (batch?.nodes ?? []).filter((entry) => {
    const node = byName.get(entry.name)?.node
    return !isStaying(entry) || batch?.surge || (node !== undefined && isHeld(node))
  })

/**
 * Returns the nodes that have a place of `maxUnavailable` or `maxSurge`. A finished node keeps its place until its own
 * checks and hooks have passed, its replacement is there, and the pods that left it have Ready successors.
 */
export const placeHolders = memoize((facts: RunFacts): ReadonlySet<string> => {
  const { batch, lock } = facts
  if (batch === undefined) return new Set()
  const inProgress = nodesInTurn(facts)
  const unready = shortWorkloads(facts).flatMap((health) => health.unready.map(createdAt))
  // Creation times are in whole seconds, and a StatefulSet creates its pod just after the drain.
  const awaitingPods = (lock.finished ?? []).filter(({ startedAt, drainedAt }) =>
    unready.some((at) => at >= momentOf(startedAt, 0) && at <= momentOf(drainedAt, 0) + 1000),
  )
  const unchecked = returnedNodes(facts).filter((one) => openNodeChecks(facts, one).length > 0)
  const holders = [...inProgress, ...awaitingPods, ...unchecked, ...(lock.afterNode ?? [])].map(({ name }) => name)
  return new Set([...holders, ...nodesAwaitingReplacement(facts)])
})
