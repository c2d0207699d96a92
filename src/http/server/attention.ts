/** Builds the list of problems that need a person's attention, from the cached pools, clusters and operations. */

import { choice, object, optional, text } from '../../api/field.ts'
import { once } from '../../base/once.ts'
import { clusterAttention, latestOperation } from '../../core/attention/clusters.ts'
import { type Attention, MAX_OBJECTS, SEVERITIES } from '../../core/attention/entry.ts'
import { poolAttention, recentAttention } from '../../core/attention/pools.ts'
import type { HttpDeps } from '../deps.ts'
import { isSameNamespace } from './read-object.ts'
import { array } from './schema.ts'

export const AttentionView = object(
  'One thing that needs a person.',
  {
    name: text('Identifies the entry for as long as it lasts.'),
    severity: choice(SEVERITIES, 'A `note` is a state that a person has chosen, or that harms nothing.'),
    title: text('What is the matter.'),
    reason: text('Stable code of the cause.'),
    cause: text('Why.'),
    objects: array(
      `The first ${MAX_OBJECTS} objects that it affects.`,
      object('One object.', { kind: text('Its kind.'), name: text('Its name.') }),
    ),
    since: optional(text('When it began (RFC 3339), if that is known.')),
    advice: optional(text('What to do before the command.')),
    command: text('The next command.'),
    pool: optional(text('The pool that it belongs to.')),
    cluster: optional(text('The managed cluster that it belongs to.')),
  },
  { title: 'AttentionItem' },
)

/** Returns every problem that needs attention, whoever may see it. Filter the result with `maySeeAttention` before showing it. */
export function allAttention({ caches, namespace, clock, ownAttention }: HttpDeps): Attention[] {
  const { pools, instances, clusters, operations } = caches
  const isOurs = isSameNamespace(namespace)
  const members = once(() => Map.groupBy(instances.list().filter(isOurs), ({ spec }) => spec.poolRef?.name))
  return [
    ...(ownAttention?.() ?? []),
    ...pools
      .list()
      .filter(isOurs)
      .flatMap((pool) => [
        ...poolAttention(pool, () => members().get(pool.metadata.name) ?? []),
        ...recentAttention(pool, clock.now()),
      ]),
    ...clusters
      .list()
      .filter(isOurs)
      .flatMap((cluster) =>
        clusterAttention(cluster, operations.get(namespace, latestOperation(cluster) ?? ''), clock.now()),
      ),
  ]
}
