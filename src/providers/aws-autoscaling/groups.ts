/** Observes and changes Auto Scaling groups. Every change is decided from a fresh read, so it can be repeated. */

import type { Instance } from '@aws-sdk/client-auto-scaling'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { type GroupUpdate, ProviderError, type ScalingGroup, type TerminateOptions } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import { allPages, describeGroups, describeInstances, type Group, isSuspended, refusal } from './describe.ts'
import { callAws } from './errors.ts'
import { resolveVersions, setTemplateVersion, settingsProblems } from './launch-template.ts'
import { firstLaunchOf, imageOf, isActive, isTerminating } from './machine.ts'
import { versionObstacle } from './obstacles.ts'
import type { AwsSession } from './session.ts'

/** A failed launch is reported only if it is this recent. AWS keeps scaling activities for weeks, and an old failure is irrelevant. */
const RECENT_FAILURE_MS = 120_000
const LAUNCH_SUSPENDED = 'has its Launch process suspended: resume it'

const activeCount = ({ instances }: Group): number => instances.filter(isActive).length

/**
 * The cluster autoscaler finds its groups by such tags. It caches a group's size for a minute, and AWS has no
 * precondition with which a stale write could be refused.
 */
const hasAutoscalerTag = ({ asg: { Tags = [] } }: Group): boolean =>
  Tags.some(({ Key }) => Key?.startsWith('k8s.io/cluster-autoscaler/'))

export async function listGroups(session: AwsSession, now: number): Promise<ScalingGroup[]> {
  const groups = await resolveVersions(session, await describeGroups(session))
  return await Promise.all(
    groups.map(async (group) =>
      omitUndefined<ScalingGroup>({
        name: group.nodeGroup,
        size: group.size,
        minSize: group.asg.MinSize,
        maxSize: group.asg.MaxSize,
        hasLaggingAutoscaler: hasAutoscalerTag(group) || undefined,
        settings: { image: group.templateVersion },
        failure: activeCount(group) < group.size ? await launchFailure(session, group, now) : undefined,
      }),
    ),
  )
}

async function launchFailure({ autoScaling }: AwsSession, group: Group, now: number): Promise<ScalingGroup['failure']> {
  if (isSuspended(group, 'Launch')) return { code: 'Refused', message: refusal(group.name, LAUNCH_SUSPENDED).message }
  const { Activities: [latest] = [] } = await callAws('autoscaling:DescribeScalingActivities', () =>
    autoScaling.describeScalingActivities({ AutoScalingGroupName: group.name, MaxRecords: 1 }),
  )
  if (latest?.StatusCode !== 'Failed' && latest?.StatusCode !== 'Cancelled') return undefined
  if (now - Number(latest.EndTime ?? latest.StartTime) > RECENT_FAILURE_MS) return undefined
  const reason = oneLine(latest.StatusMessage ?? latest.StatusCode).replace(/\.$/, '')
  // The message is matched because a scaling activity has no error code.
  const code = /capacity/i.test(reason) ? 'InsufficientCapacity' : 'Refused'
  return { code, message: `Auto Scaling group ${group.name} cannot launch: ${reason}` }
}

export async function updateGroup(
  session: AwsSession,
  nodeGroup: string,
  { size, settings = {}, createdSince }: GroupUpdate,
): Promise<void> {
  const groups = await describeGroups(session)
  const [group] = await resolveVersions(
    session,
    groups.filter((one) => one.nodeGroup === nodeGroup),
  )
  if (group === undefined)
    throw new ProviderError('Refused', `node group ${nodeGroup} is missing from provider.awsAutoScaling.groupNames`)
  const [problem] = await settingsProblems(session, [group], settings)
  if (problem !== undefined) throw new ProviderError('Refused', problem.message)
  if (size !== undefined) requireSize(group, size, activeCount(group))
  const { image = group.templateVersion } = settings
  if (image !== group.templateVersion) await changeVersion(session, group, image)
  if (size === undefined || size === group.size) return
  if (size > group.size) await prepareLaunch(session, { ...group, templateVersion: image }, createdSince)
  await callAws('autoscaling:SetDesiredCapacity', () =>
    session.autoScaling.setDesiredCapacity({ AutoScalingGroupName: group.name, DesiredCapacity: size }),
  )
}

async function changeVersion(session: AwsSession, group: Group, version: string): Promise<void> {
  const obstacle = versionObstacle(group, version)
  if (obstacle !== undefined) throw new ProviderError('Refused', `${obstacle.message}: ${obstacle.fix}`)
  await setTemplateVersion(session, group, version)
}

function requireSize({ name, asg: { MinSize = 0, MaxSize = Infinity } }: Group, size: number, instances = 0): void {
  if (size < MinSize || size > MaxSize)
    throw refusal(name, `allows ${MinSize} to ${MaxSize} instances, not ${size}: change its minimum or maximum size`)
  if (size < instances)
    throw new ProviderError('Conflict', `Auto Scaling group ${name} has ${instances} instances, more than ${size}`)
}

export async function terminateInstance(
  session: AwsSession,
  group: Group,
  instance: Instance,
  { shrinkTo = Infinity, createdSince }: TerminateOptions,
): Promise<void> {
  const { InstanceId, LifecycleState } = instance
  if (isTerminating(instance)) return
  if (!isActive(instance))
    throw refusal(
      group.name,
      `has ${InstanceId} in state ${LifecycleState}: return it to service, or terminate it yourself`,
    )
  const ShouldDecrementDesiredCapacity = group.size > shrinkTo
  if (ShouldDecrementDesiredCapacity) requireSize(group, group.size - 1)
  else await prepareLaunch(session, group, createdSince)
  await callAws('autoscaling:TerminateInstanceInAutoScalingGroup', () =>
    session.autoScaling.terminateInstanceInAutoScalingGroup({ InstanceId, ShouldDecrementDesiredCapacity }),
  )
}

/**
 * Checks that the group can launch, and terminates the outdated instances in its warm pool. A group takes instances
 * from the warm pool first, whatever their version and age. They are terminated through EC2, because Auto Scaling has
 * no call for that.
 * @throws ProviderError with the code Conflict until the warm pool has dropped them
 */
async function prepareLaunch(session: AwsSession, group: Group, createdSince: number | undefined): Promise<void> {
  if (isSuspended(group, 'Launch')) throw refusal(group.name, LAUNCH_SUSPENDED)
  if (group.asg.WarmPoolConfiguration === undefined) return
  const [{ templateVersion } = group] = await resolveVersions(session, [group])
  const pages = await allPages('autoscaling:DescribeWarmPool', (NextToken) =>
    session.autoScaling.describeWarmPool({ AutoScalingGroupName: group.name, NextToken }),
  )
  const details = createdSince === undefined ? undefined : await describeInstances(session)
  const isOutdated = (one: Instance): boolean =>
    imageOf(one, group) !== templateVersion ||
    (firstLaunchOf(details?.get(one.InstanceId)) ?? Infinity) < (createdSince ?? 0)
  const InstanceIds = pages
    .flatMap(({ Instances = [] }) => Instances)
    .filter((one) => one.LifecycleState?.startsWith('Warmed:') && !isTerminating(one) && isOutdated(one))
    .flatMap(({ InstanceId }) => InstanceId ?? [])
  if (InstanceIds.length === 0) return
  await callAws('ec2:TerminateInstances', () => session.ec2.terminateInstances({ InstanceIds }))
  throw new ProviderError(
    'Conflict',
    `waiting for the warm pool of ${group.name} to drop ${plural(InstanceIds.length, 'outdated instance')}`,
  )
}
