/** Observes and changes MachineDeployments. Every change is decided from a fresh read, so it can be repeated. */

import { type CapiMachine, capiCondition, isPaused, type MachineSet } from '../../api/cluster-api.ts'
import { resolveIntOrPercent } from '../../api/quantity.ts'
import { isDeleting } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { getIfPresent, ignoreNotFound } from '../../kube/get-if-present.ts'
import { type GroupUpdate, ProviderError, type ScalingGroup } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import { annotate, annotationOf, DELETE_FIRST, HOOK, isShrinking, keepHooks, SKIP_DRAIN } from './hooks.ts'
import {
  type Context,
  type Group,
  isControlledBy,
  patchObject,
  refused,
  requireInventory,
  type Session,
  setOf,
  topologyOf,
} from './inventory.ts'
import { complaintOf, isTerminating, lackOfCapacity } from './machine.ts'
import { settingsProblems, templateOf, whyOutdated } from './templates.ts'

const SETTLE_READS = 20
const SETTLE_INTERVAL_MS = 500

const launched = (context: Context, group: Group): CapiMachine[] =>
  group.machines.filter((machine) => !isTerminating(context, group, machine) && lackOfCapacity(machine) === undefined)

export function toScalingGroup(context: Context, group: Group): ScalingGroup {
  const ownSurge = ownSurgeOf(context, group)
  const isShort = launched(context, group).length < group.size + (ownSurge ?? 0)
  return omitUndefined<ScalingGroup>({
    name: group.name,
    size: group.size,
    settings: { image: templateOf(group.deployment) },
    ownSurge,
    failure: isShort ? launchFailure(group) : undefined,
  })
}

/**
 * Returns how many Machines Cluster API itself keeps above the group's size during a rolling update: `maxSurge`, but at
 * most one for each outdated Machine.
 */
function ownSurgeOf(context: Context, group: Group): number | undefined {
  const { rollout, strategy = rollout?.strategy } = group.deployment.spec
  const outdated = launched(context, group).filter((machine) => whyOutdated(group, machine, context.now) !== undefined)
  if (strategy?.type === 'OnDelete' || outdated.length === 0) return undefined
  return Math.min(resolveIntOrPercent(strategy?.rollingUpdate?.maxSurge ?? 1, group.size, 'up'), outdated.length)
}

function launchFailure(group: Group): ScalingGroup['failure'] {
  const paused = whyPaused(group)
  if (paused !== undefined) return { code: 'Refused', message: paused }
  const full = group.machines.map(lackOfCapacity).find(Boolean)
  if (full !== undefined) return { code: 'InsufficientCapacity', message: full }
  const message = whyTopologyWaits(group) ?? oneLine(capiCondition(group.deployment, 'ScalingUp')?.message ?? '')
  return message === '' ? undefined : { code: 'Transient', message }
}

function whyPaused({ cluster, deployment }: Group): string | undefined {
  const [kind, paused] = isPaused(cluster) ? ['Cluster', cluster] : ['MachineDeployment', deployment]
  const { namespace, name } = paused.metadata
  return isPaused(paused)
    ? `${kind} ${namespace}/${name} is paused, so Cluster API changes no Machine: resume it`
    : undefined
}

/**
 * Returns a message if the Cluster's topology sets the group's size but is not reconciled, as during an upgrade of the
 * control plane. A new size may then not reach the MachineDeployment.
 */
function whyTopologyWaits(group: Group): string | undefined {
  const complaint = isSizedByTopology(group) ? complaintOf(group.cluster, 'TopologyReconciled') : undefined
  return complaint && `the topology of Cluster ${group.cluster.metadata.name} is not reconciled: ${complaint}`
}

const isSizedByTopology = ({ cluster, topologyIndex = -1 }: Group): boolean =>
  topologyOf(cluster)[topologyIndex]?.replicas !== undefined

function requireUnpaused(group: Group): void {
  const paused = whyPaused(group)
  if (paused !== undefined) throw refused(paused)
}

export async function updateGroup(session: Session, name: string, { size, settings = {} }: GroupUpdate): Promise<void> {
  const inventory = await requireInventory(session)
  const group = inventory.groups.find((one) => one.name === name)
  if (group === undefined) throw refused(`node group ${name} is missing from provider.clusterApi.machineDeployments`)
  requireUnpaused(group)
  const [problem] = await settingsProblems(session, [group], settings)
  if (problem !== undefined) throw refused(problem.message)
  const { image = templateOf(group.deployment) } = settings
  if (size !== undefined && size < group.size) await dropFailedLaunches(session, group, size)
  if (image === templateOf(group.deployment)) return await resize(session, group, size ?? group.size)
  // IMPORTANT: set the pre-drain hooks first. Without them, Cluster API would drain the first Machine as soon as its
  // replacement is available.
  await keepHooks(session, inventory)
  const { resourceVersion } = group.deployment.metadata
  const spec = { replicas: size, template: { spec: { infrastructureRef: { name: image } } } }
  await patchObject(session, session.kinds.machineDeployments, group.deployment, {
    metadata: { resourceVersion },
    spec,
  })
}

/**
 * Annotates the Machines that failed to launch for deletion first, so that lowering the size removes only those. Throws
 * if more Machines have launched than `size` allows.
 */
async function dropFailedLaunches(session: Session, group: Group, size: number): Promise<void> {
  const { length } = launched(session, group)
  if (length > size)
    throw new ProviderError(
      'Conflict',
      `MachineDeployment ${group.deployment.metadata.name} has ${plural(length, 'Machine')}, more than ${size}`,
    )
  for (const machine of group.machines.filter(lackOfCapacity))
    await annotate(session, machine, { [DELETE_FIRST]: session.owner })
}

/**
 * Sets the group's size. If a ClusterClass topology defines the size, it is changed there, because Cluster API would
 * revert a change to the MachineDeployment.
 */
async function resize(session: Session, group: Group, replicas: number): Promise<void> {
  if (replicas === group.size) return
  const { client, kinds } = session
  const { cluster, deployment, topologyIndex } = group
  if (!isSizedByTopology(group)) {
    const metadata = { resourceVersion: deployment.metadata.resourceVersion }
    return await patchObject(session, kinds.machineDeployments, deployment, { metadata, spec: { replicas } })
  }
  const waits = replicas < group.size ? whyTopologyWaits(group) : undefined
  if (waits !== undefined) throw new ProviderError('Conflict', waits)
  const body = [
    { op: 'replace', path: '/metadata/resourceVersion', value: cluster.metadata.resourceVersion },
    { op: 'replace', path: `/spec/topology/workers/machineDeployments/${topologyIndex}/replicas`, value: replicas },
  ]
  await client.patch(kinds.clusters, refOf(cluster), { type: 'json', body })
}

/**
 * Terminates a Machine: annotates it for deletion, lowers the replica counts, deletes it unless its MachineSet will,
 * and finally removes its pre-drain hook. The counts are computed from the Machines that stay, so a repeated call does
 * not lower them twice.
 */
export async function terminateMachine(
  session: Session,
  group: Group,
  machine: CapiMachine,
  shrinkTo = Number.POSITIVE_INFINITY,
): Promise<void> {
  const { client, kinds, owner, now } = session
  const isChosen = (one: CapiMachine): boolean => annotationOf(one, DELETE_FIRST) === owner
  if (isTerminating(session, group, machine) && !(isChosen(machine) && annotationOf(machine, HOOK))) return
  requireUnpaused(group)
  // Make Cluster API skip its own drain. Kobe has drained the node, and pods that it left there on purpose would block a second drain.
  await annotate(session, machine, { [DELETE_FIRST]: owner, [SKIP_DRAIN]: annotationOf(machine, SKIP_DRAIN) ?? owner })
  const staying = group.machines.filter((one) => one !== machine && !isDeleting(one) && !isChosen(one))
  const size = Math.min(group.size, Math.max(shrinkTo, staying.length))
  const isRolling = group.machines.some((one) => whyOutdated(group, one, now) !== undefined)
  // During a rolling update, shrink the Machine's own MachineSet too. Otherwise an old MachineSet would recreate the
  // Machine, or Cluster API would shrink another MachineSet instead.
  const shrinksSet = isRolling && (size < group.size || whyOutdated(group, machine, now) !== undefined)
  const set = shrinksSet ? setOf(group, machine) : undefined
  await shrinkSet(session, set, staying)
  await resize(session, group, size)
  await settleSet(session, set, staying)
  // If the group is only shrinking, let the MachineSet delete the Machine. Deleting it before the MachineSet has the
  // new size would replace it.
  if (isRolling || !isShrinking({ ...group, size }))
    await ignoreNotFound(client.delete(kinds.machines, refOf(machine), { uid: machine.metadata.uid }))
  await annotate(session, machine, { [HOOK]: null })
}

/** Lowers the MachineSet's replicas to the number of its Machines that stay. Returns whether it had to. */
async function shrinkSet(
  session: Session,
  set: MachineSet | undefined,
  staying: readonly CapiMachine[],
): Promise<boolean> {
  if (set === undefined) return false
  const replicas = staying.filter((machine) => isControlledBy(machine, set)).length
  if (replicas >= (set.spec.replicas ?? 0)) return false
  const metadata = { resourceVersion: set.metadata.resourceVersion }
  await patchObject(session, session.kinds.machineSets, set, { metadata, spec: { replicas } })
  return true
}

/**
 * Waits until Cluster API has observed the MachineSet's smaller size, and lowers the size again if it was reverted.
 * That can happen because the MachineDeployment controller applies a MachineSet from its cache without a precondition.
 * The wait is limited, since a controller that does not respond overwrites nothing either.
 */
async function settleSet(
  session: Session,
  set: MachineSet | undefined,
  staying: readonly CapiMachine[],
): Promise<void> {
  if (set === undefined) return
  for (let read = 0; read < SETTLE_READS; read++) {
    await session.clock.after(SETTLE_INTERVAL_MS)
    const seen = await getIfPresent(session.client, session.kinds.machineSets, refOf(set))
    if (seen === undefined) return
    const isObserved = seen.status?.observedGeneration === seen.metadata.generation
    if (!(await shrinkSet(session, seen, staying)) && isObserved) return
  }
}
