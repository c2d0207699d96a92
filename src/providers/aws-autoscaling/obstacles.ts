/**
 * Looks for known reasons why AWS would refuse or undo the replacement of an instance, so that they are reported before
 * any node is drained.
 */
import { plural } from '../../base/plural.ts'
import { isProviderError, type ProviderObstacle, type WantedGroup } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import { describeGroups, describeInstances, type Group, isSuspended } from './describe.ts'
import { describeVersion, isVersion, resolveVersions } from './launch-template.ts'
import { imageOf, isActive, isTerminating } from './machine.ts'
import type { AwsSession } from './session.ts'

type Details = Partial<Pick<ProviderObstacle, 'blocks' | 'when' | 'machineIds'>>

const obstacle = (group: Group, problem: string, fix: string, details: Details): ProviderObstacle => ({
  group: group.nodeGroup,
  message: `Auto Scaling group ${group.name} ${problem}`,
  fix,
  blocks: true,
  ...details,
})

const LAUNCHING = { when: 'Launching' } as const

export async function listObstacles(session: AwsSession, wanted: readonly WantedGroup[]): Promise<ProviderObstacle[]> {
  const obstacles: (ProviderObstacle | undefined)[] = []
  // Check one group at a time, because AWS may throttle concurrent requests for many groups.
  for (const group of await resolveVersions(session, await describeGroups(session))) {
    const { image = group.templateVersion } = wanted.find(({ name }) => name === group.nodeGroup)?.settings ?? {}
    obstacles.push(rebalancing(group), suspendedLaunch(group), ...inactiveInstances(group))
    if (isVersion(image)) obstacles.push(versionObstacle(group, image), await imageObstacle(session, group, image))
  }
  return obstacles.filter((one) => one !== undefined)
}

function rebalancing(group: Group): ProviderObstacle | undefined {
  if (isSuspended(group, 'AZRebalance') || (group.asg.AvailabilityZones?.length ?? 0) < 2) return undefined
  const problem = 'has its AZRebalance process active, which terminates undrained instances after the capacity drops'
  const suspend = `aws autoscaling suspend-processes --auto-scaling-group-name ${group.name} --scaling-processes AZRebalance`
  return obstacle(group, problem, `run \`${suspend}\`, or rotate with --max-surge 0`, { when: 'Shrinking' })
}

const suspendedLaunch = (group: Group): ProviderObstacle | undefined =>
  isSuspended(group, 'Launch') ? obstacle(group, 'has its Launch process suspended', 'resume it', LAUNCHING) : undefined

const inactiveInstances = (group: Group): ProviderObstacle[] =>
  group.instances
    .filter((one) => !isActive(one) && !isTerminating(one))
    .map(({ InstanceId = '', LifecycleState }) =>
      obstacle(
        group,
        `has ${InstanceId} in state ${LifecycleState}`,
        'return it to service, or terminate it yourself',
        {
          machineIds: [InstanceId],
        },
      ),
    )

/** Returns the reason, if there is one, why Kobe must not move the group and its instances to this version of the launch template. */
export function versionObstacle(group: Group, version: string): ProviderObstacle | undefined {
  const { Tags = [], MixedInstancesPolicy } = group.asg
  const isChange = version !== group.templateVersion
  const managed = Tags.find(({ Key }) => Key === 'eks:nodegroup-name')?.Value
  if (managed !== undefined && isChange) {
    const problem = `belongs to the EKS managed node group ${oneLine(managed)}, which EKS reports as degraded if anybody else changes its version`
    const fix = `use \`aws eks update-nodegroup-version\`, and leave the image of node group ${group.nodeGroup} unset`
    return obstacle(group, problem, fix, LAUNCHING)
  }
  const ami = MixedInstancesPolicy?.LaunchTemplate?.Overrides?.find(({ ImageId }) => ImageId)?.ImageId
  if (ami === undefined || !(isChange || group.instances.some((one) => imageOf(one, group) !== version)))
    return undefined
  const problem = `would launch ${oneLine(ami)} instead of the AMI of version ${version}`
  return obstacle(group, problem, 'remove ImageId from the overrides of its mixed instances policy', LAUNCHING)
}

/**
 * Checks that the launch template version exists. If it takes its AMI from a Systems Manager parameter, also checks
 * that Kobe may read the parameter, and that the instances run the AMI which it names now. The parameter can change
 * while the version stays the same.
 */
async function imageObstacle(
  session: AwsSession,
  group: Group,
  version: string,
): Promise<ProviderObstacle | undefined> {
  const described = await describeVersion(session, group.templateId, version)
  if (described === undefined) {
    const fix = `rotate node group ${group.nodeGroup} with an --image that exists`
    return obstacle(group, `has no version ${version} of its launch template`, fix, LAUNCHING)
  }
  const parameter = /^resolve:ssm:(\S+)$/.exec(described.LaunchTemplateData?.ImageId ?? '')?.[1]
  if (parameter === undefined) return undefined
  try {
    const ami = (await describeVersion(session, group.templateId, version, true))?.LaunchTemplateData?.ImageId
    return await movedParameter(session, group, version, { parameter, ami })
  } catch (error) {
    if (!isProviderError(error, 'Refused')) throw error
    const problem = `takes the AMI of version ${version} from parameter ${parameter}, which Kobe cannot read (${error.message})`
    // This blocks only a change of the version, which AWS checks against Kobe's permissions. Launches use the group's service-linked role.
    const blocks = version !== group.templateVersion
    return obstacle(group, problem, 'check that it exists, and allow ssm:GetParameters on it', { ...LAUNCHING, blocks })
  }
}

async function movedParameter(
  session: AwsSession,
  group: Group,
  version: string,
  { parameter, ami }: { readonly parameter: string; readonly ami: string | undefined },
): Promise<ProviderObstacle | undefined> {
  const details = await describeInstances(session)
  const behind = group.instances.filter(
    (one) => imageOf(one, group) === version && (details.get(one.InstanceId)?.ImageId ?? ami) !== ami,
  )
  if (behind.length === 0) return undefined
  const problem = `has ${plural(behind.length, 'instance')} of version ${version} on another AMI than ${ami}, to which ${parameter} has moved`
  return obstacle(group, problem, 'they count as up to date, so rotate them with --older-than', { blocks: false })
}
