/** Asks a cluster's provider to validate the settings of the node groups. */
import type { NodeGroup } from '../../api/v1alpha1/managed-cluster.ts'
import type { ProviderProblems } from '../../core/nodes/provider-facts.ts'
import type { ClusterTarget, Provider } from '../../providers/provider.ts'

/**
 * Returns the problems that the provider finds in each group's settings, by group name. Groups without settings are
 * skipped.
 * @throws ProviderError if the provider cannot answer
 */
export async function settingsProblems(
  provider: Provider | undefined,
  target: ClusterTarget,
  groups: readonly NodeGroup[],
): Promise<ProviderProblems> {
  if (provider === undefined) return new Map()
  const asked = groups.filter(({ settings }) => Object.keys(settings).length > 0)
  const answers = asked.map(
    async ({ name, type, settings }) => [name, await provider.validateSettings(target, type, settings)] as const,
  )
  return new Map(await Promise.all(answers))
}
