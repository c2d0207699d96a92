/** Converts the instances of an Auto Scaling group to Kobe's machines. */
import type { Instance } from '@aws-sdk/client-auto-scaling'
import type { Instance as Ec2Instance } from '@aws-sdk/client-ec2'
import type { Node } from '../../api/builtin/node.ts'
import { isControlNode, nodeCapacity } from '../../api/node-facts.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { ClusterTarget, Machine, MachineState, MachineType } from '../provider.ts'
import type { Group } from './describe.ts'

const EC2_STATES: Readonly<Record<string, MachineState>> = {
  pending: 'Starting',
  stopping: 'Stopping',
  stopped: 'Stopped',
  'shutting-down': 'Terminating',
  terminated: 'Terminating',
}

const ACTIVITIES: Readonly<Record<string, string>> = {
  'Pending:Wait': 'a launch lifecycle hook',
  'Terminating:Wait': 'a termination lifecycle hook',
  'Terminating:Retained': 'manual termination: the lifecycle policy of its group retains it',
}

export const isTerminating = ({ LifecycleState }: Instance): boolean => LifecycleState?.includes('Terminat') === true

/** Reports whether the instance counts towards the desired capacity of its group. */
export const isActive = (instance: Instance): boolean =>
  !isTerminating(instance) && !/Standby|Detaching/.test(instance.LifecycleState ?? '')

/**
 * Returns the instance's version of the group's launch template. An instance of another template, or of none, gets a
 * text that equals no version.
 */
export function imageOf({ LaunchTemplate }: Instance, { templateId }: Group): string {
  if (LaunchTemplate?.Version === undefined) return 'no launch template'
  const { LaunchTemplateId, Version } = LaunchTemplate
  return LaunchTemplateId === templateId ? Version : `${LaunchTemplateId}:${Version}`
}

/**
 * Returns the Nodes keyed by the instance ID in their provider ID. Node names are unsafe to match, as they derive from
 * reused IP addresses.
 */
export const nodesByInstanceId = ({ api }: ClusterTarget): ReadonlyMap<string | undefined, Node> =>
  new Map(api?.nodes.list().map((node) => [node.spec?.providerID?.match(/^aws:.*\/(i-\w+)$/)?.[1], node]))

export function machineMapper(
  cluster: ClusterTarget,
): (group: Group, instance: Instance, details?: Ec2Instance) => Machine {
  const nodes = nodesByInstanceId(cluster)
  return (group, instance, details) => {
    const { InstanceId: id = '', AvailabilityZone: zone, LifecycleState = '' } = instance
    const node = nodes.get(id)
    return omitUndefined<Machine>({
      id,
      name: id,
      type: typeOf(node, cluster.groupTypes?.[group.nodeGroup]),
      group: group.nodeGroup,
      nodeName: node?.metadata.name,
      providerID: `aws:///${zone}/${id}`,
      zone,
      state: stateOf(instance, details),
      activity: ACTIVITIES[LifecycleState],
      createdAt: firstLaunchOf(details),
      launchedAt: details?.LaunchTime?.getTime(),
      settings: { image: imageOf(instance, group) },
      dedicationGroups: [],
      ...(node && nodeCapacity(node)),
    })
  }
}

/**
 * Returns a machine's type from its Node and its node group. The group counts too, because a new instance has no Node
 * yet, and kubeadm adds the control plane label only after etcd has started.
 */
function typeOf(node: Node | undefined, ofGroup: MachineType = 'worker'): MachineType {
  if (node === undefined) return ofGroup
  return isControlNode(node) || ofGroup !== 'worker' ? 'control' : 'worker'
}

/**
 * Returns when the instance was first launched, which is when its primary network interface was attached. LaunchTime is
 * only a fallback, because every start resets it, including a start from the warm pool.
 */
export function firstLaunchOf(details: Ec2Instance | undefined): number | undefined {
  const primary = details?.NetworkInterfaces?.find(
    ({ Attachment }) => Attachment?.DeviceIndex === 0 && !Attachment.NetworkCardIndex,
  )
  return (primary?.Attachment?.AttachTime ?? details?.LaunchTime)?.getTime()
}

/** Returns an instance's state. EC2's state is checked too, because a group takes minutes to notice a stop or termination through EC2. */
function stateOf(instance: Instance, details: Ec2Instance | undefined): MachineState {
  if (isTerminating(instance)) return 'Terminating'
  if (instance.LifecycleState?.startsWith('Pending')) return 'Creating'
  return EC2_STATES[details?.State?.Name ?? ''] ?? 'Running'
}
