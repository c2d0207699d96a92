/** Builds the conditions of a namespace that is being deleted, in the words of Kubernetes' namespace controller. */
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'

export interface RemainingObject {
  readonly definition: ResourceDefinition
  readonly object: StoredObject
}

interface Condition {
  readonly type: string
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
  readonly lastTransitionTime: string
}

/**
 * Returns the conditions for a namespace that still contains the objects `left`. `before` is its current conditions,
 * whose transition times are kept unless the status changes.
 */
export function remainingConditions(
  left: readonly RemainingObject[],
  time: string,
  before: readonly unknown[],
  refusals: readonly Error[],
): Condition[] {
  const held = left.map(({ object }) => object).filter(({ metadata }) => (metadata.finalizers?.length ?? 0) > 0)
  const wanted: Array<Omit<Condition, 'lastTransitionTime'>> = [
    ok('NamespaceDeletionDiscoveryFailure', 'ResourcesDiscovered', 'All resources successfully discovered'),
    ok(
      'NamespaceDeletionGroupVersionParsingFailure',
      'ParsedGroupVersions',
      'All legacy kube types successfully parsed',
    ),
    contentFailure(refusals),
    left.length === 0
      ? ok('NamespaceContentRemaining', 'ContentRemoved', 'All content successfully removed')
      : {
          type: 'NamespaceContentRemaining',
          status: 'True',
          reason: 'SomeResourcesRemain',
          message: `Some resources are remaining: ${counted(left.map(resourceOf), 'has').join(', ')}`,
        },
    held.length === 0
      ? ok('NamespaceFinalizersRemaining', 'ContentHasNoFinalizers', 'All content-preserving finalizers finished')
      : {
          type: 'NamespaceFinalizersRemaining',
          status: 'True',
          reason: 'SomeFinalizersRemain',
          message: `Some content in the namespace has finalizers remaining: ${counted(
            held.flatMap(({ metadata }) => metadata.finalizers ?? []),
            'in',
          ).join(', ')}`,
        },
  ]
  return wanted.map((condition) => ({ ...condition, lastTransitionTime: timeOf(condition, time, before) }))
}

function contentFailure(refusals: readonly Error[]): Omit<Condition, 'lastTransitionTime'> {
  const type = 'NamespaceDeletionContentFailure'
  if (refusals.length === 0)
    return ok(type, 'ContentDeleted', 'All content successfully deleted, may be waiting on finalization')
  const reasons = refusals.map(({ message }) => message).sort()
  const message = `Failed to delete all resource types, ${reasons.length} remaining: ${reasons.join(', ')}`
  return { type, status: 'True', reason: 'ContentDeletionFailed', message }
}

function ok(type: string, reason: string, message: string): Omit<Condition, 'lastTransitionTime'> {
  return { type, status: 'False', reason, message }
}

const resourceOf = ({ definition }: RemainingObject): string => `${definition.plural}.${definition.group}`

function counted(names: readonly string[], verb: 'has' | 'in'): string[] {
  const counts = new Map<string, number>()
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1)
  return [...counts].sort().map(([name, count]) => `${name} ${verb} ${count} resource instances`)
}

function timeOf(wanted: { type: string; status: string }, time: string, before: readonly unknown[]): string {
  const known = (before as readonly Condition[]).find(({ type }) => type === wanted.type)
  return known?.status === wanted.status ? known.lastTransitionTime : time
}
