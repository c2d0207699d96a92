/** Builds the overview's collection of one cluster's nodes. */
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayOnCluster } from '../../core/access/rule.ts'
import type { NodeRow } from '../../core/nodes/state/cluster-insight.ts'
import { keyOf } from '../../kube/object-key.ts'
import type { HttpDeps } from '../deps.ts'
import type { Source } from './feed.ts'
import type { Item } from './overview-schema.ts'
import { sharedEntry, watchTime } from './sources.ts'

/** How often a cluster's nodes are read again. Polling is needed because providers do not announce changes to their machines. */
const MACHINES_MS = 30_000

export function nodeSource(deps: HttpDeps, name: string): Source {
  const { caches, clock, namespace, insight } = deps
  const maySee = ({ rule }: Principal) => mayOnCluster(rule, 'view', name)
  return {
    watch(changed, signal) {
      watchTime(clock, MACHINES_MS)(changed, signal)
      const stops = [
        caches.clusters.on(({ object }) => object.metadata.name === name && changed()),
        deps.onNodesChange?.((key) => key === keyOf(namespace, name) && changed()),
      ]
      for (const stop of stops) if (stop !== undefined) signal.addEventListener('abort', stop)
      changed()
    },
    async read() {
      const cluster = caches.clusters.get(namespace, name)
      const rows = cluster === undefined ? [] : await insight.nodes(cluster)
      const spares = cluster?.status?.replacements?.filter(({ replaces }) => rows.some((row) => row.name === replaces))
      const replaced = new Map(spares?.map((one) => [one.name, one.replaces]))
      return rows.map((row) => sharedEntry(nodeItem(row, replaced.get(row.name)), maySee))
    },
  }
}

function nodeItem(
  { name, group, zone, ready, machine, cordon = 'none', ...row }: NodeRow,
  replaces?: string,
): Item<'nodes'> {
  return omitUndefined({
    name,
    group,
    zone,
    ready,
    machine: ready && machine === 'Running' ? undefined : machine,
    replaces,
    cordoned: cordon !== 'none' || undefined,
    outdated: [...row.outOfDate, row.restartRequired ?? []].flat().join('; ') || undefined,
    unread: row.unread,
  })
}
