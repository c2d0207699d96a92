/**
 * Cluster API starts a rollout as soon as a template changes. A pre-drain hook on every Machine of the groups stops it before the first
 * cordon: the deleted Machine keeps running until a rotation has drained and terminated it. Machines that are deleted for any other
 * reason, by a person, an autoscaler or a MachineHealthCheck, are let go.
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
/** A MachineSet that shrinks deletes such a Machine first. */
export const DELETE_FIRST = 'cluster.x-k8s.io/delete-machine'
export const SKIP_DRAIN = 'machine.cluster.x-k8s.io/exclude-node-draining'

const OWN_ANNOTATIONS = [HOOK, Annotation.heldForRotation, DELETE_FIRST, SKIP_DRAIN]

/** A merge patch of annotations. */
type Changes = Record<string, string | null>

export const annotationOf = ({ metadata }: CapiMachine, key: string): string | undefined => metadata.annotations?.[key]

/** Whether the Machine is deleted, but stays in service until Kobe terminates it. */
export function isHeld({ now }: Context, group: Group | undefined, machine: CapiMachine): boolean {
  if (group === undefined || isDeleting(group.deployment) || isDeleting(group.cluster)) return false
  if (!isDeleting(machine) || annotationOf(machine, HOOK) === undefined) return false
  if (machine.status?.nodeRef === undefined || annotationOf(machine, DELETE_FIRST) !== undefined) return false
  // Holding a Machine that a MachineHealthCheck has given up would keep Cluster API from repairing the group.
  if (capiCondition(machine, 'HealthCheckSucceeded')?.status === 'False') return false
  // A deletion cannot be undone, so the Machine stays held when the template is changed back.
  return (
    annotationOf(machine, Annotation.heldForRotation) !== undefined || whyOutdated(group, machine, now) !== undefined
  )
}

/** Whether Cluster API has yet to delete Machines to reach the size of the group. */
export const isShrinking = ({ machines, size }: Group): boolean =>
  machines.filter((machine) => !isDeleting(machine)).length > size

/** The annotations of ours that the Machine should have. Those of a termination that did not happen are taken back. */
function wantedOn(context: Context, group: Group | undefined, machine: CapiMachine): string[] {
  if (isHeld(context, group, machine)) return [HOOK, Annotation.heldForRotation]
  const isChosen = annotationOf(machine, DELETE_FIRST) === context.owner
  if (isDeleting(machine) || (isChosen && group !== undefined && isShrinking(group)))
    return [DELETE_FIRST, SKIP_DRAIN].filter((key) => annotationOf(machine, key) !== undefined)
  return group === undefined ? [] : [HOOK]
}

/** Annotations with another value belong to somebody else, such as a second registration, and stay. */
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

/** Returns the Machines that are held. */
export async function keepHooks(session: Session, inventory: Inventory): Promise<CapiMachine[]> {
  for (const machine of inventory.machines)
    await annotate(session, machine, annotationChanges(session, groupWith(inventory, machine), machine))
  return inventory.machines.filter((machine) => isHeld(session, groupWith(inventory, machine), machine))
}

export async function removeHooks(session: Session): Promise<void> {
  for (const machine of await listOfCluster(session, session.kinds.machines))
    await annotate(session, machine, annotationChanges(session, undefined, machine))
}
