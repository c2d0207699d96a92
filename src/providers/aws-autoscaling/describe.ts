/** Reads Auto Scaling groups and instances from AWS. Each read covers all groups of the cluster, to keep the number of requests low. */
import type { AutoScalingGroup, Instance } from '@aws-sdk/client-auto-scaling'
import type { Instance as Ec2Instance } from '@aws-sdk/client-ec2'
import { ProviderError } from '../provider.ts'
import { callAws } from './errors.ts'
import type { AwsSession } from './session.ts'

export interface Group {
  readonly nodeGroup: string
  /** The name of the Auto Scaling group. */
  readonly name: string
  readonly size: number
  /** The group's instances, without those that have left it or are in its warm pool. */
  readonly instances: readonly Instance[]
  readonly templateId: string
  /** The version of the launch template: a number, `$Latest` or `$Default`. */
  readonly templateVersion: string
  readonly asg: AutoScalingGroup
}

export async function allPages<Page extends { NextToken?: string | undefined }>(
  action: string,
  send: (NextToken: string | undefined) => Promise<Page>,
): Promise<Page[]> {
  const pages: Page[] = []
  do pages.push(await callAws(action, () => send(pages.at(-1)?.NextToken)))
  while (pages.at(-1)?.NextToken)
  return pages
}

/**
 * Returns the cluster's Auto Scaling groups.
 * @throws ProviderError with the code Refused if a group is missing, so that its machines are not mistaken for
 * terminated
 */
export async function describeGroups({ autoScaling, groupNames }: AwsSession): Promise<Group[]> {
  const pages = await allPages('autoscaling:DescribeAutoScalingGroups', (NextToken) =>
    autoScaling.describeAutoScalingGroups({ AutoScalingGroupNames: Object.values(groupNames), NextToken }),
  )
  const described = pages.flatMap(({ AutoScalingGroups = [] }) => AutoScalingGroups)
  return Object.entries(groupNames).map(([nodeGroup, name]) => {
    const asg = described.find(({ AutoScalingGroupName }) => AutoScalingGroupName === name)
    if (asg === undefined) throw refusal(name, 'does not exist: check its name, the region and the account')
    return toGroup(nodeGroup, name, asg)
  })
}

export const isSuspended = ({ asg }: Group, process: 'Launch' | 'AZRebalance'): boolean =>
  asg.SuspendedProcesses?.some(({ ProcessName }) => ProcessName === process) === true

export const refusal = (group: string, problem: string): ProviderError =>
  new ProviderError('Refused', `Auto Scaling group ${group} ${problem}`)

function toGroup(nodeGroup: string, name: string, asg: AutoScalingGroup): Group {
  const { DesiredCapacity: size = 0, DesiredCapacityType = 'units', Instances = [] } = asg
  const { LaunchTemplateSpecification, Overrides = [] } = asg.MixedInstancesPolicy?.LaunchTemplate ?? {}
  const { LaunchTemplateId: templateId, Version: templateVersion = '$Default' } =
    LaunchTemplateSpecification ?? asg.LaunchTemplate ?? {}
  if (templateId === undefined || Overrides.some((override) => override.LaunchTemplateSpecification))
    throw refusal(name, 'must use exactly one launch template')
  if (DesiredCapacityType !== 'units' || Overrides.some(({ WeightedCapacity = '1' }) => WeightedCapacity !== '1'))
    throw refusal(name, 'uses instance weights, which are not supported: its desired capacity must count instances')
  const instances = Instances.filter(
    ({ LifecycleState = '' }) => !/^(Warmed:|Terminated|Detached)/.test(LifecycleState),
  )
  return { nodeGroup, name, size, instances, templateId, templateVersion, asg }
}

/** Returns the EC2 instances of the cluster's groups, keyed by ID. EC2 is eventually consistent, so a new instance may be missing. */
export async function describeInstances({
  ec2,
  groupNames,
}: AwsSession): Promise<ReadonlyMap<string | undefined, Ec2Instance>> {
  const Filters = [{ Name: 'tag:aws:autoscaling:groupName', Values: Object.values(groupNames) }]
  const pages = await allPages('ec2:DescribeInstances', (NextToken) =>
    ec2.describeInstances({ Filters, MaxResults: 1000, NextToken }),
  )
  const instances = pages.flatMap(({ Reservations = [] }) => Reservations).flatMap(({ Instances = [] }) => Instances)
  return new Map(instances.map((instance) => [instance.InstanceId, instance]))
}
