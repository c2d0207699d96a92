/** Previews the drains of a rollout, from cached objects and dry-run evictions. */

import { NodeReason } from '../../api/v1alpha1/node-reasons.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { isMemberBudget } from '../../core/drain/member-budgets.ts'
import { type Finding, type FindingKind, previewDrainInSteps } from '../../core/drain/preview.ts'
import { describeTrials, podsToTry, trialFindings } from '../../core/drain/trial.ts'
import { staysThroughRollback } from '../../core/nodes/availability/records/damage.ts'
import { optedInWorkloads } from '../../core/nodes/availability/start-first.ts'
import { allWorkloads } from '../../core/nodes/availability/workloads.ts'
import { heldFindings, previewRules } from '../../core/nodes/batches/blocked-nodes.ts'
import { queuedNodes, workOf } from '../../core/nodes/batches/pick-batch.ts'
import { drainPolicyOf } from '../../core/nodes/limits/drain-policy.ts'
import { placementsOf } from '../../core/nodes/limits/room.ts'
import type { ClusterNode } from '../../core/nodes/model.ts'
import { placementNotes } from '../../core/nodes/preview/planned-pods.ts'
import { foresee, workloadNotes } from '../../core/nodes/preview/planned-workloads.ts'
import { predictBatches } from '../../core/nodes/preview/predict-batches.ts'
import { deadNodes } from '../../core/nodes/preview/rollout-plan.ts'
import { forcedAfter } from '../../core/nodes/run/drain-overrides.ts'
import { leavingMembers } from '../../core/nodes/scale/scale-down.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import { isStopped, type RunFacts, runFacts } from '../../core/nodes/state/run-facts.ts'
import type { Note } from '../../core/plan.ts'
import { runInSlices } from '../../kube/run-in-slices.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import { ifComplete } from '../cluster/sessions.ts'
import type { ControllerDeps } from '../deps.ts'
import { namesOf } from './drain/drain-pass.ts'
import { type TryEvictions, tryEvictions } from './drain/try-evictions.ts'
import { missingLeaseRight } from './node-leases.ts'
import type { OperationView } from './observe.ts'
import { tryRestarts } from './restart-deployment.ts'

/** The maximum number of drain findings that become notes. Findings that block a drain come first. */
const MAX_NOTES = 20

interface DrainsPreview {
  readonly findings: readonly Finding[]
  /** Notes that say how many evictions were tried, and whether Leases can be read. */
  readonly notes: readonly Note[]
}

interface PreviewSubject {
  readonly facts: RunFacts
  readonly session: ClusterSession
  /** The nodes in the order in which they are drained. Machines that are stopped or have no Node are skipped. */
  readonly members: readonly ClusterNode[]
}

export async function previewDrains(
  { clock, client: host }: Pick<ControllerDeps, 'clock' | 'client'>,
  { facts, session, members }: PreviewSubject,
  tryAll: TryEvictions = (client, pods) => tryEvictions({ client, clock }, pods),
): Promise<DrainsPreview> {
  const { cluster, operation } = facts.observed
  const dead = deadNodes(facts)
  const nodes = members.filter((member) => member.node !== undefined && !isStopped(member)).map(({ name }) => name)
  const budgets = session.budgets.snapshot()
  const { namespace = '' } = cluster.metadata
  const leases = budgets.some(isMemberBudget) ? (await host.list(CLUSTER_LEASES, { namespace })).items : []
  const steps = previewDrainInSteps(
    {
      nodes,
      pods: session.pods.snapshot().filter((pod) => !staysThroughRollback(facts, pod)),
      budgets,
      leases,
      daemonSets: namesOf(session.daemonSets.list()),
      policy: { ...drainPolicyOf(facts.observed), ...forcedAfter(operation.spec) },
      ...previewRules(facts),
    },
    clock.now(),
  )
  const previews = await runInSlices(clock, steps)
  const unlessDead = (finding: Finding): Finding => (dead.has(finding.node) ? { ...finding, blocks: false } : finding)
  const held = heldFindings(facts).filter(({ node }) => nodes.includes(node))
  const findings = [...previews.flatMap((preview) => preview.findings), ...held].map(unlessDead)
  const pods = podsToTry(previews)
  const rights = await missingLeaseRight(session.client, nodes[0])
  if (pods.length === 0) return { findings, notes: rights }
  const answers = await tryAll(session.client, pods)
  return {
    findings: [...findings, ...trialFindings(previews, answers).map(unlessDead)],
    notes: [{ reason: NodeReason.DrainPreview, level: 'Info', message: describeTrials(previews, answers) }, ...rights],
  }
}

export const previewRestarts = (facts: RunFacts, { client }: ClusterSession): Promise<Map<string, string>> =>
  tryRestarts(client, optedInWorkloads(facts, allWorkloads(facts)), facts.now)

interface RunPreview {
  readonly notes: readonly Note[]
  /** The names of the workloads that are expected to have no Ready pod for a time. */
  readonly forecast?: readonly string[]
}

interface Previews {
  /** Returns the preview of an operation, which is computed once. It is empty after the first batch has started. */
  of(view: OperationView): Promise<RunPreview>
  forget(operationUid: string): void
}

export function createPreviews(deps: Pick<ControllerDeps, 'clock' | 'client'>, known?: RolloutPlan): Previews {
  const made = new Map<string, Promise<RunPreview>>()
  return {
    async of(view) {
      const session = ifComplete(view.session)
      const facts = factsAtStart(view, deps.clock.now())
      if (facts === undefined || session === undefined) return { notes: [] }
      const uid = view.observed.operation.metadata.uid
      const preview = made.getOrInsertComputed(uid, async () =>
        known ? previewOf(known) : await previewRun(deps, facts, session),
      )
      try {
        return await preview
      } catch (error) {
        made.delete(uid)
        throw error
      }
    },
    forget: (uid) => {
      made.delete(uid)
    },
  }
}

/**
 * Returns the facts for a preview if the operation drains nodes, has just taken the cluster's lock, and has not started
 * on any node. Otherwise returns undefined.
 */
function factsAtStart({ observed }: OperationView, now: number): RunFacts | undefined {
  const lock = observed.cluster.status?.operation
  if (lock?.uid !== observed.operation.metadata.uid) return undefined
  const isNew = lock.batch === undefined && lock.done === undefined && lock.outcome === undefined
  const drains = lock.scale !== undefined || lock.wanted !== undefined || lock.type === 'Upgrade'
  return isNew && drains ? runFacts(observed, lock, now) : undefined
}

const ABOUT_PODS: readonly string[] = [NodeReason.Interruption, NodeReason.DrainPreview]

function previewOf({ batches, notes, gaps = [] }: RolloutPlan): RunPreview {
  const findings = batches
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ name, findings: own }) => own.map((finding) => ({ ...finding, node: name })))
    .filter(({ kind }) => kind !== 'NoRoom')
  return {
    notes: [...notes.filter(({ reason }) => ABOUT_PODS.includes(reason)), ...notesOf({ findings, notes: [] })],
    forecast: [...new Set(gaps.map(({ workload }) => workload))],
  }
}

async function previewRun(
  deps: Pick<ControllerDeps, 'clock' | 'client'>,
  start: RunFacts,
  session: ClusterSession,
): Promise<RunPreview> {
  const facts = { ...start, observed: { ...start.observed, refusedRestarts: await previewRestarts(start, session) } }
  const { scale } = facts.lock
  const work = scale === undefined ? workOf(facts) : { queue: [], leftOut: [] }
  const members = scale === undefined ? queuedNodes(work) : leavingMembers(facts, scale)
  const batches =
    scale === undefined
      ? await runInSlices(deps.clock, predictBatches(facts, work))
      : [{ members, placements: placementsOf(facts, members) }]
  const placements = batches.flatMap((batch) => batch.placements)
  const drains = await previewDrains(deps, { facts, session, members })
  const foreseen = await runInSlices(deps.clock, foresee(facts, batches))
  const notes = [
    ...(members.length === 0 ? [] : placementNotes(facts, placements)),
    ...(await runInSlices(deps.clock, workloadNotes(facts, batches, foreseen))),
    ...notesOf(drains),
  ]
  return { notes, forecast: [...new Set(foreseen.gaps.map(({ workload }) => workload))] }
}

/**
 * Converts a preview's most serious findings to notes. The loss of emptyDir data is not reported, because so many pods
 * have an emptyDir.
 */
function notesOf({ findings, notes }: DrainsPreview): readonly Note[] {
  const news = findings.filter(({ kind }) => kind !== 'EmptyDir').toSorted(worstFirst)
  return [...news.slice(0, MAX_NOTES).map(noteOf), ...notes]
}

const worstFirst = (a: Finding, b: Finding): number => Number(b.blocks) - Number(a.blocks)

const EXPECTED: ReadonlySet<FindingKind> = new Set(['ClosedBudget', 'LongJob', 'ToleratesCordon'])

function noteOf({ kind, node, blocks, message }: Finding): Note {
  const level = blocks || !EXPECTED.has(kind) ? 'Warning' : 'Info'
  const prefix = blocks ? 'would not be drained' : 'may take longer to drain'
  return { reason: NodeReason.DrainPreview, level, message: `${node} ${prefix}: ${message}` }
}
