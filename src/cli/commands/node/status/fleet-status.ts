/** Implements `kobe node status --fleet`, which lists the clusters of a fleet in the order of their rollout waves. */
import { plural } from '../../../../base/plural.ts'
import type { CommandContext } from '../../../define-command.ts'
import { type ClusterView, totalOf } from '../../../nodes/cluster-table.ts'
import { EXIT, UserError } from '../../../user-error.ts'

const waveOf = ({ policy }: ClusterView): number => policy?.wave ?? 0

/**
 * Returns true if the cluster is on its target and healthy right now. `settledSince` alone does not show that, because
 * it stays set during restarts and other operations.
 */
function isSettled({ policy }: ClusterView): boolean {
  const { settledSince, restarting, fleetState = 'Healthy' } = policy ?? {}
  return settledSince !== undefined && !restarting && fleetState === 'Healthy'
}

export async function showFleet(context: CommandContext, fleet: string): Promise<undefined> {
  const { output } = context
  const { clusters: visible } = await context.call('listClusters', {})
  const clusters = visible.filter(({ policy }) => policy?.fleet === fleet).sort((a, b) => waveOf(a) - waveOf(b))
  if (clusters.length === 0) throw unknownFleet(fleet, visible)
  const settled = clusters.filter(isSettled).length
  const frozen = clusters.filter((cluster) => cluster.frozen !== undefined).length
  await output.result({ fleet, settled, frozen, clusters }, () => {
    output.line(
      `Fleet ${fleet}: ${settled} of ${plural(clusters.length, 'cluster')} up to date and healthy, ${frozen} frozen`,
    )
    output.table(['WAVE', 'CLUSTER', 'MODE', 'STATE', 'READY', 'STATUS', 'DETAIL'], clusters.map(rowOf))
  })
}

function rowOf(cluster: ClusterView): string[] {
  const { mode = '-', reason = '-', message = 'not evaluated yet' } = cluster.policy ?? {}
  const ready = `${totalOf(cluster, 'ready')}/${totalOf(cluster, 'nodes')}`
  return [String(waveOf(cluster)), cluster.name, mode, cluster.state, ready, reason, message]
}

function unknownFleet(fleet: string, visible: readonly ClusterView[]): UserError {
  const known = [...new Set(visible.flatMap(({ policy }) => policy?.fleet ?? []))]
  return new UserError(`no cluster that you may see is in fleet ${fleet}`, {
    why: known.length === 0 ? undefined : `the fleets are: ${known.join(', ')}`,
    fix: `label its ManagedClusters kobe.kunobi.ninja/fleet=${fleet}`,
    exitCode: EXIT.notFound,
  })
}
