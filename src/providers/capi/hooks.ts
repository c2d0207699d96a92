/**
 * The annotation of Kobe's pre-drain hook. Cluster API starts a rollout as soon as a template changes, and this hook on
 * the Machines of the node groups stops it before the first cordon. An outdated Machine that is deleted is then "held":
 * it keeps running until a rotation has drained and terminated it. Kobe removes the hook from a deleted Machine that
 * `isHeld` rejects, such as one that is up to date or has failed its MachineHealthCheck.
 */

import { type CapiMachine, capiCondition } from '../../api/cluster-api.ts'
import { isDeleting } from '../../api/resource.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import {
  type Context,
  type Group,
  groupWith,
  type Inventory,
  listOfCluster,
  patchObject,
  type Session,
} from './inventory.ts'
import { whyOutdated } from './templates.ts'

export const HOOK = 'pre-drain.delete.hook.machine.cluster.x-k8s.io/kobe'
/** The annotation that makes a shrinking MachineSet delete this Machine before the others. */
export const DELETE_FIRST = 'cluster.x-k8s.io/delete-machine'
export const SKIP_DRAIN = 'machine.cluster.x-k8s.io/exclude-node-draining'

const OWN_ANNOTATIONS = [HOOK, Annotation.heldForRotation, DELETE_FIRST, SKIP_DRAIN]

/** A merge patch of annotations. */
type Changes = Record<string, string | null>

export const annotationOf = ({ metadata }: CapiMachine, key: string): string | undefined => metadata.annotations?.[key]

/** Reports whether Cluster API has deleted the Machine, but Kobe's hook keeps it in service until Kobe terminates it. */
export function isHeld({ now }: Context, group: Group | undefined, machine: CapiMachine): boolean {
  if (group === undefined || isDeleting(group.deployment) || isDeleting(group.cluster)) return false
  if (!isDeleting(machine) || annotationOf(machine, HOOK) === undefined) return false
  if (machine.status?.nodeRef === undefined || annotationOf(machine, DELETE_FIRST) !== undefined) return false
  // Never hold a Machine that has failed its MachineHealthCheck, because Cluster API could then not repair the group.
  if (capiCondition(machine, 'HealthCheckSucceeded')?.status === 'False') return false
  // A deletion cannot be undone, so a Machine that is annotated as held stays held even if the template is changed back.
  return (
    annotationOf(machine, Annotation.heldForRotation) !== undefined || whyOutdated(group, machine, now) !== undefined
  )
}

/** Reports whether Cluster API still has to delete Machines to reach the group's size. */
export const isShrinking = ({ machines, size }: Group): boolean =>
  machines.filter((machine) => !isDeleting(machine)).length > size

/** Returns which of Kobe's annotations the Machine should have. Those left by a termination that did not go through are not among them. */
function wantedOn(context: Context, group: Group | undefined, machine: CapiMachine): string[] {
  if (isHeld(context, group, machine)) return [HOOK, Annotation.heldForRotation]
  const isChosen = annotationOf(machine, DELETE_FIRST) === context.owner
  if (isDeleting(machine) || (isChosen && group !== undefined && isShrinking(group)))
    return [DELETE_FIRST, SKIP_DRAIN].filter((key) => annotationOf(machine, key) !== undefined)
  return group === undefined ? [] : [HOOK]
}

/**
 * Returns the patch that gives the Machine the wanted annotations. An annotation with another value belongs to somebody
 * else, such as a second ManagedCluster, and is left alone.
 */
function annotationChanges(context: Context, group: Group | undefined, machine: CapiMachine): Changes {
  const wanted = wantedOn(context, group, machine)
  const changes: Changes = {}
  for (const key of OWN_ANNOTATIONS) {
    const value = annotationOf(machine, key)
    if (wanted.includes(key) && value === undefined) changes[key] = context.owner
    if (!wanted.includes(key) && value === context.owner) changes[key] = null
  }
  return changes
}

export async function annotate(session: Session, machine: CapiMachine, annotations: Changes): Promise<void> {
  if (Object.keys(annotations).length === 0) return
  await ignoreNotFound(patchObject(session, session.kinds.machines, machine, { metadata: { annotations } }))
}

/** Updates Kobe's annotations on all Machines. Returns the deleted Machines that the pre-drain hook keeps in service. */
export async function keepHooks(session: Session, inventory: Inventory): Promise<CapiMachine[]> {
  for (const machine of inventory.machines)
    await annotate(session, machine, annotationChanges(session, groupWith(inventory, machine), machine))
  return inventory.machines.filter((machine) => isHeld(session, groupWith(inventory, machine), machine))
}

export async function removeHooks(session: Session): Promise<void> {
  for (const machine of await listOfCluster(session, session.kinds.machines))
    await annotate(session, machine, annotationChanges(session, undefined, machine))
}
