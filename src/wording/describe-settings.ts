/** Describes the settings to which a cluster can go back. */
import type { Answer } from '../client/operations.ts'

export type FormerSettings = NonNullable<NonNullable<Answer<'getOperation'>['recovery']>['goBack']>[number]

/** Returns words such as `the offering large and a root disk of 20 GB`. Each group is named if there are several. */
export function describeSettings(groups: readonly FormerSettings[]): string {
  const ofGroup = ({ group, image, offering, rootDiskSizeGB, affinityGroups }: FormerSettings): string => {
    const parts = [
      image && `the image ${image}`,
      offering && `the offering ${offering}`,
      rootDiskSizeGB && `a root disk of ${rootDiskSizeGB} GB`,
      affinityGroups &&
        (affinityGroups.length > 0 ? `the affinity groups ${affinityGroups.join(', ')}` : 'no affinity group'),
    ]
    return parts.filter(Boolean).join(' and ') + (groups.length > 1 ? ` for ${group}` : '')
  }
  return groups.map(ofGroup).join(', and ')
}
