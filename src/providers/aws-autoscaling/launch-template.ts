/** Reads and changes launch template versions. For this provider, the setting `image` is a version of the group's launch template. */
import type { LaunchTemplateVersion } from '@aws-sdk/client-ec2'
import { type MachineSettings, SETTING_NAMES, type SettingsProblem } from '../provider.ts'
import { allPages, type Group } from './describe.ts'
import { callAws } from './errors.ts'
import type { AwsSession } from './session.ts'

const templateIds = (groups: readonly Group[]): string[] => [...new Set(groups.map(({ templateId }) => templateId))]

/**
 * Returns the groups with `$Latest` and `$Default` resolved to version numbers, so that they can be compared with what
 * instances report.
 */
export async function resolveVersions({ ec2 }: AwsSession, groups: readonly Group[]): Promise<readonly Group[]> {
  const LaunchTemplateIds = templateIds(groups.filter(({ templateVersion }) => templateVersion.startsWith('$')))
  if (LaunchTemplateIds.length === 0) return groups
  const pages = await allPages('ec2:DescribeLaunchTemplates', (NextToken) =>
    ec2.describeLaunchTemplates({ LaunchTemplateIds, NextToken }),
  )
  const templates = pages.flatMap(({ LaunchTemplates = [] }) => LaunchTemplates)
  return groups.map((group) => {
    const template = templates.find(({ LaunchTemplateId }) => LaunchTemplateId === group.templateId)
    const number = { $Latest: template?.LatestVersionNumber, $Default: template?.DefaultVersionNumber }[
      group.templateVersion
    ]
    return number === undefined ? group : { ...group, templateVersion: String(number) }
  })
}

/** Returns the problems with the settings. Only `image` may be set, and at least one group's launch template must have that version. */
export async function settingsProblems(
  session: AwsSession,
  groups: readonly Group[],
  settings: MachineSettings,
): Promise<SettingsProblem[]> {
  const problems = SETTING_NAMES.filter((field) => field !== 'image' && settings[field] !== undefined).map(
    (field): SettingsProblem => ({
      field,
      message: `${field} is defined by the launch template: create a version with it, and set image to its number`,
      onlyForExisting: false,
    }),
  )
  const message = settings.image === undefined ? undefined : await imageProblem(session, groups, settings.image)
  return message === undefined ? problems : [...problems, { field: 'image', message, onlyForExisting: false }]
}

async function imageProblem(session: AwsSession, groups: readonly Group[], image: string): Promise<string | undefined> {
  if (!isVersion(image)) return `image must be the number of a launch template version, such as 7, not ${image}`
  for (const templateId of templateIds(groups)) if (await describeVersion(session, templateId, image)) return undefined
  return `there is no version ${image} of launch template ${templateIds(groups).join(' or ')}`
}

export const isVersion = (image: string): boolean => /^[1-9]\d{0,8}$/.test(image)

/**
 * Returns a launch template version, or undefined if it does not exist. With `ResolveAlias`, a Systems Manager
 * parameter in ImageId is replaced by its value.
 */
export async function describeVersion(
  { ec2 }: AwsSession,
  LaunchTemplateId: string,
  version: string,
  ResolveAlias?: true,
): Promise<LaunchTemplateVersion | undefined> {
  const response = await callAws('ec2:DescribeLaunchTemplateVersions', () =>
    ec2
      .describeLaunchTemplateVersions({ LaunchTemplateId, Versions: [version], ResolveAlias })
      .catch((error: Error) => {
        if (error.name !== 'InvalidLaunchTemplateId.VersionNotFound') throw error
      }),
  )
  return response?.LaunchTemplateVersions?.[0]
}

export async function setTemplateVersion(
  { autoScaling }: AwsSession,
  { name, templateId, asg }: Group,
  Version: string,
): Promise<void> {
  const LaunchTemplate = { LaunchTemplateId: templateId, Version }
  const mixed = asg.MixedInstancesPolicy
  // Setting LaunchTemplate on a group with a mixed instances policy would drop that policy.
  const change = mixed
    ? {
        MixedInstancesPolicy: {
          ...mixed,
          LaunchTemplate: { ...mixed.LaunchTemplate, LaunchTemplateSpecification: LaunchTemplate },
        },
      }
    : { LaunchTemplate }
  await callAws('autoscaling:UpdateAutoScalingGroup', () =>
    autoScaling.updateAutoScalingGroup({ AutoScalingGroupName: name, ...change }),
  )
}
