/**
 * Implements `kobe node check`, which predicts what restarting the workers with default settings would do to a cluster
 * that Kobe does not manage. It uses the same planner as real operations.
 */

import { controllerOf } from '../../../api/resource.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeSelector } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Steps } from '../../../base/steps.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { hasEmptyDirOnDisk, ownerName } from '../../drain/pod.ts'
import { type Finding, previewDrain } from '../../drain/preview.ts'
import { servicesOf } from '../../drain/services.ts'
import { hostFoldersOf } from '../../placement/host-folders.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { unclaimedVolumesOn } from '../../placement/only-copies.ts'
import { allWebhooks, intercepts } from '../availability/webhooks.ts'
import { nameWithKind, nodeNameOf } from '../availability/workloads.ts'
import { heldFindings, previewRules } from '../batches/blocked-nodes.ts'
import { workOf } from '../batches/pick-batch.ts'
import { selectionRefusal } from '../cluster/selection.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import type { NodesObserved } from '../model.ts'
import type { ForeseenGap } from '../state/cluster-insight.ts'
import { isServing, type RunFacts } from '../state/run-facts.ts'
import { dryRun } from './dry-run.ts'
import { lifecycleNotes } from './plan-notes.ts'
import { consequenceOf } from './planned-pods.ts'
import { alreadyShort, foresee, interceptedEvictions, JOB_FIX, unrecoverable } from './planned-workloads.ts'
import { type PredictedBatch, type Predicting, predictBatches } from './predict-batches.ts'

interface NodeFinding {
  readonly node: string
  /** A stable, machine-readable code for the kind of finding. */
  readonly reason: string
  /** A message that gives the cause, and usually the change that fixes it. */
  readonly message: string
}

export interface ClusterCheck {
  /** The reason why the selector is refused, such as a node name that does not exist. */
  readonly mismatch?: string
  /**
   * The names of the checked nodes, in the order in which they would be restarted. They are the workers, unless another
   * group was chosen.
   */
  readonly workers: readonly string[]
  readonly blocked: readonly NodeFinding[]
  /** The findings that may delay a drain or make it fail. */
  readonly warnings: readonly NodeFinding[]
  /** The predicted outages of workloads. `services` lists the `namespace/name` of each Service that selects the workload's pods. */
  readonly gaps: readonly (ForeseenGap & { readonly services: readonly string[] })[]
  readonly jobs: readonly { readonly job: string; readonly fix: string }[]
  /**
   * The predicted outages of add-ons that the cluster's provider manages. They are listed apart, because the provider
   * would revert any fix.
   */
  readonly addOns: ClusterCheck['gaps']
  /** The names of the nodes, workloads and resources whose findings the user has accepted. */
  readonly accepted: readonly string[]
  /** The resources that could not be listed, except optional ones that RBAC forbids. */
  readonly unreadable: readonly string[]
  readonly notChecked: readonly string[]
}

type Observed = Omit<NodesObserved, 'operation'> & { readonly scheduling: SchedulingFacts }

export function* checkCluster(
  observed: Observed,
  now: number,
  selector?: NodeSelector,
  progress?: Predicting['progress'],
): Steps<ClusterCheck> {
  const { scheduling, members } = observed
  const facts = dryRun(
    observed,
    { type: 'Rollout', strategy: 'Restart', restart: {}, ...(selector && { selector }) },
    now,
  )
  const mismatch = selectionRefusal(facts.observed)?.message
  const work = workOf(facts)
  const batches = yield* predictBatches(facts, work, { mostPods: Number.POSITIVE_INFINITY, progress })
  const workers = batches.flatMap((batch) => batch.members.map(({ name }) => name))
  const findings = drainFindings(facts, scheduling, workers)
  const stops = [
    ...members.filter((member) => !isServing(member)).map(({ name }) => ({ node: name, ...NOT_READY })),
    ...findings.filter(({ blocks }) => blocks).map(asNodeFinding),
    ...batches.flatMap(withoutRoom),
    ...work.leftOut.map(({ name, reason, message }) => ({ node: name, reason, message: `it is left out: ${message}` })),
  ]
  const { gaps, jobs, pods, others } = yield* foresee(facts, batches)
  // Pods without a controller are not reported as interrupted jobs, because such a pod blocks the drain of its node
  // instead of being ended.
  const bare = new Set(pods.filter((pod) => !controllerOf(pod)).map(ownerName))
  const unjudged = others.map(ownerName).filter((name) => !jobs.includes(name))
  const refused = unrecoverable(facts, pods).flatMap(({ workload, cause, pods: own }) =>
    [...new Set(own.map(nodeNameOf))].map((node) => ({
      node,
      reason: 'PodsRefused',
      message: `the pods of ${workload} would not come back until this is mended: ${cause}`,
    })),
  )
  const podsOf = Map.groupBy(pods, ownerName)
  const servicesOfWorkload = (name: string): string[] => [
    ...new Set(
      podsOf
        .get(name)
        ?.flatMap((pod) => servicesOf(pod, scheduling.services))
        .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`),
    ),
  ]
  const addOns = managedAddOns(scheduling)
  const allGaps = gaps.map((gap) => ({ ...gap, services: servicesOfWorkload(gap.workload) }))
  return {
    workers,
    ...(mismatch && { mismatch }),
    blocked: [...stops, ...refused],
    warnings: [
      ...findings.filter(({ blocks, kind }) => !blocks && kind !== 'EmptyDir').map(asNodeFinding),
      ...interceptedEvictions(facts, pods),
      ...suspectNodes(observed),
      ...excludedNodes(observed),
      ...members.flatMap((one) =>
        lifecycleNotes([one]).map(({ reason, message }) => ({ node: one.name, reason, message })),
      ),
    ],
    gaps: allGaps.filter(({ workload }) => !addOns.has(workload)),
    addOns: allGaps.filter(({ workload }) => addOns.has(workload)),
    accepted: [],
    jobs: jobs.filter((job) => !bare.has(job)).map((job) => ({ job, fix: JOB_FIX })),
    unreadable: scheduling.unreadable.map(({ resource }) => resource),
    notChecked: [
      ...otherGroups(observed),
      ...notChecked(scheduling, batches, unjudged),
      ...about('whether these recover, because they are short of Ready pods already', alreadyShort(facts)),
      ...about(
        'whether these need the data in their emptyDir volumes, which a drain deletes',
        pods.filter((pod) => needsNewPlace(pod) && hasEmptyDirOnDisk(pod)).map(ownerName),
      ),
      ...about(
        'whether these need the data in their hostPath folders, which a drain leaves behind and which ends with the machine',
        pods
          .filter(needsNewPlace)
          .flatMap((pod) => hostFoldersOf(pod).map((folder) => `${ownerName(pod)} (${folder})`)),
      ),
      ...about(
        'whether these unclaimed volumes hold data, which ends with the machine',
        workers.flatMap((node) => unclaimedVolumesOn(scheduling, node)),
      ),
    ],
  }
}

function managedAddOns({ deployments = [], statefulSets = [], daemonSets }: SchedulingFacts): ReadonlySet<string> {
  const kinds = Object.entries({ Deployment: deployments, StatefulSet: statefulSets, DaemonSet: daemonSets })
  return new Set(
    kinds.flatMap(([kind, objects]) =>
      objects.flatMap((one) =>
        one.metadata.labels?.['addonmanager.kubernetes.io/mode'] === 'Reconcile' ? nameWithKind(kind, one) : [],
      ),
    ),
  )
}

/** Moves the findings about these names to `accepted`. The name of a workload may leave out its kind. */
export function acceptFindings(
  check: ClusterCheck,
  names: readonly string[],
): ClusterCheck & { readonly unmatched: readonly string[] } {
  const matches = (subject: string, name: string): boolean => subject === name || subject.endsWith(` ${name}`)
  const accepted = new Set<string>()
  const stays = (subject: string): boolean => {
    if (names.some((name) => matches(subject, name))) accepted.add(subject)
    return !accepted.has(subject)
  }
  const left = {
    blocked: check.blocked.filter(({ node }) => stays(node)),
    warnings: check.warnings.filter(({ node }) => stays(node)),
    gaps: check.gaps.filter(({ workload }) => stays(workload)),
    addOns: check.addOns.filter(({ workload }) => stays(workload)),
    jobs: check.jobs.filter(({ job }) => stays(job)),
    unreadable: check.unreadable.filter(stays),
  }
  const unmatched = names.filter((name) => ![...accepted].some((subject) => matches(subject, name)))
  return { ...check, ...left, accepted: [...accepted], unmatched }
}

const NOT_READY = {
  reason: 'NotReady',
  message:
    'it is not Ready, which holds all others unless its restart repairs it: repair or remove it, or set repair.unreadyWorkers: CountInGroup',
}

function drainFindings(facts: RunFacts, { pods, budgets, daemonSets }: SchedulingFacts, nodes: readonly string[]) {
  const input = { nodes, pods, budgets, policy: drainPolicyOf(facts.observed) }
  const names = new Set(daemonSets.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`))
  const previews = previewDrain({ ...input, daemonSets: names, ...previewRules(facts) }, facts.now)
  return [
    ...previews.flatMap(({ findings }) => findings),
    ...heldFindings(facts).filter(({ node }) => nodes.includes(node)),
  ]
}

const asNodeFinding = ({ node, kind, message }: Finding): NodeFinding => ({ node, reason: kind, message })

const withoutRoom = ({ members, waitsFor }: PredictedBatch): NodeFinding[] =>
  waitsFor
    .filter(({ reason }) => reason === 'NoRoom')
    .flatMap((problem) => members.map(({ name }) => ({ node: name, ...problem })))

const about = (what: string, names: readonly string[]): string[] =>
  names.length === 0 ? [] : [`${what}: ${someOf([...new Set(names)])}`]

const suspectNodes = ({ members }: Observed): NodeFinding[] =>
  members
    .filter(({ node }) => node?.annotations?.[Annotation.suspectedBy] !== undefined && node.cordon !== 'none')
    .map(({ name }) => ({
      node: name,
      reason: NodeReason.NodeSuspect,
      message:
        'it is cordoned as suspect, because its last change has probably broken it: repair it, and resume that run',
    }))

const excludedNodes = ({ members }: Observed): NodeFinding[] =>
  members
    .filter(({ node }) => node?.cordon === 'none' && node.guards?.loadBalancers === 'ours')
    .map(({ name }) => ({
      node: name,
      reason: 'ExcludedFromLoadBalancers',
      message: `it takes pods, but Kobe has left it out of the load balancers: if it is sound, run \`kubectl label node ${name} ${Label.excludeFromLoadBalancers}-\``,
    }))

function otherGroups({ cluster, ungrouped }: Observed): string[] {
  if (cluster.spec.nodeGroups.every(({ type }) => type === 'worker'))
    return about('the control nodes, which need --group control', ungrouped)
  return [
    ...about('the workers, which need --group workers', ungrouped),
    'whether etcd and the API can spare a control node',
  ]
}

function notChecked(
  scheduling: SchedulingFacts,
  batches: readonly PredictedBatch[],
  owners: readonly string[],
): string[] {
  const webhooks = allWebhooks(scheduling)
  const unknown = batches.flatMap(({ placements }) => placements).filter(({ verdict }) => verdict === 'Unknown')
  const evictionHooks = webhooks.filter((one) => intercepts(one, 'pods/eviction')).map(({ name }) => name)
  return [
    `whether eviction webhooks or admission policies would refuse an eviction, because none was tried${evictionHooks.length === 0 ? '' : `; these webhooks see evictions: ${someOf(evictionHooks)}`}`,
    'whether webhooks and admission policies would admit new pods, whether those become Ready, and whether the nodes boot',
    ...about(
      'whether these webhooks have to admit their own pods, because they have match conditions',
      webhooks.filter((one) => one.matchConditions?.length && intercepts(one, 'pods')).map(({ name }) => name),
    ),
    ...about(
      'whether these get a gap, because no Service selects their pods and Kobe cannot read how many they want',
      owners,
    ),
    ...about(
      'whether these pods fit on another node',
      unknown.map(({ pod }) => pod),
    ),
    ...scheduling.unreadable.map(
      (one) =>
        `${one.resource} could not be listed (${one.forbidden ? 'forbidden' : one.message}); in an operation without that right, ${consequenceOf(one)}`,
    ),
  ]
}
