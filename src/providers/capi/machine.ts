/** Converts Cluster API's Machines to Kobe's machines. */

import type { Node } from '../../api/builtin/node.ts'
import { type CapiMachine, capiCondition } from '../../api/cluster-api.ts'
import { nodeCapacity } from '../../api/node-facts.ts'
import { isDeleting } from '../../api/resource.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { EtcdMember, Machine } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import { isHeld } from './hooks.ts'
import { type Context, type Group, setOf } from './inventory.ts'
import { templateOf, whyOutdated } from './templates.ts'

export const isControlMachine = ({ metadata }: CapiMachine): boolean =>
  metadata.labels?.['cluster.x-k8s.io/control-plane'] !== undefined

/** Returns the message of a condition, or undefined if the condition is True or absent. */
export function complaintOf(object: Parameters<typeof capiCondition>[0], type: string): string | undefined {
  const condition = capiCondition(object, type)
  if (condition === undefined || condition.status === 'True') return undefined
  return oneLine(condition.message || condition.reason || `${type} is ${condition.status}`)
}

/**
 * Returns the cloud's message if it had no capacity for the Machine. Such a Machine counts as a failed launch of its
 * group, not as a machine. The text is matched because infrastructure providers have no common reason for this.
 */
export function lackOfCapacity(machine: CapiMachine): string | undefined {
  if (machine.spec.providerID || isDeleting(machine)) return undefined
  const complaint = complaintOf(machine, 'InfrastructureReady')
  return complaint !== undefined && /capacity|quota/i.test(complaint) ? complaint : undefined
}

export const isTerminating = (context: Context, group: Group | undefined, machine: CapiMachine): boolean =>
  isDeleting(machine) && !isHeld(context, group, machine)

/**
 * Returns the Machine's image, which is the name of its infrastructure template. If Cluster API wants to replace the
 * Machine for another reason, that reason is appended, so that the image differs from the group's and Kobe sees the
 * Machine as outdated.
 */
function imageOf(context: Context, group: Group, machine: CapiMachine): string {
  const template = templateOf(setOf(group, machine) ?? group.deployment)
  if (template !== templateOf(group.deployment)) return template
  const why = isHeld(context, group, machine) ? 'deleted by Cluster API' : undefined
  const remark = whyOutdated(group, machine, context.now) ?? why
  return remark === undefined ? template : `${template} (${remark})`
}

function stateOf(
  context: Context,
  group: Group | undefined,
  machine: CapiMachine,
): Pick<Machine, 'state' | 'activity' | 'failure'> {
  const { status = {} } = machine
  if (isTerminating(context, group, machine))
    return omitUndefined({
      state: 'Terminating' as const,
      activity: oneLine(capiCondition(machine, 'Deleting')?.message ?? '') || undefined,
    })
  if (status.nodeRef !== undefined) return { state: 'Running' }
  const message = status.failureMessage ?? status.deprecated?.v1beta1?.failureMessage
  const failed = { state: 'Error', failure: { code: 'Refused', message: oneLine(message ?? '') } } as const
  return message === undefined
    ? omitUndefined({ state: 'Creating' as const, activity: complaintOf(machine, 'Ready') })
    : failed
}

/**
 * Converts a Machine of Cluster API. The caller must find `node` by provider ID, because another cluster's Nodes may
 * have the same names.
 */
export function toMachine(context: Context, group: Group | undefined, machine: CapiMachine, node?: Node): Machine {
  const { metadata, spec } = machine
  const isControl = isControlMachine(machine)
  return omitUndefined<Machine>({
    id: metadata.uid,
    name: metadata.name,
    type: isControl ? 'control' : 'worker',
    group: group?.name,
    unmanaged: (group === undefined && !isControl) || undefined,
    nodeName: node?.metadata.name,
    providerID: spec.providerID,
    zone: node?.metadata.labels?.['topology.kubernetes.io/zone'] ?? spec.failureDomain,
    createdAt: parseTimestamp(metadata.creationTimestamp),
    settings: group === undefined ? {} : { image: imageOf(context, group, machine) },
    dedicationGroups: [],
    kubernetesVersion: spec.version,
    ...stateOf(context, group, machine),
    ...(node && nodeCapacity(node)),
  })
}

/**
 * Returns what is wrong with a control plane component, if anything, from the condition `type`. Only kubeadm's control
 * plane provider reports on each component, so for other providers the Machine's Ready condition is used.
 */
export function componentProblem(machine: CapiMachine, type: string): string | undefined {
  const known = [type, 'Ready'].find((one) => capiCondition(machine, one) !== undefined)
  return known === undefined ? 'Cluster API has not reported on it yet' : complaintOf(machine, known)
}

export function toEtcdMember(machine: CapiMachine): EtcdMember {
  const problem = componentProblem(machine, 'EtcdMemberHealthy')
  const { uid, name } = machine.metadata
  return { name, machineId: uid, voter: true, healthy: problem === undefined, message: problem ?? 'healthy' }
}
