/** Publishes the warnings of a member's setup: on the member, and on its pool, where people look first. */
import { LRUCache } from 'lru-cache'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { InstanceObserved } from '../../core/instance/observed.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ControllerDeps } from '../deps.ts'

export type SetupWarnings = (observed: InstanceObserved, message: string) => void

/**
 * The maximum number of different warnings that a pool gets for one template. Every member repeats the same warnings,
 * and too many Events on the pool would hide a failure.
 */
const MAX_WARNINGS_PER_TEMPLATE = 10
const MAX_TEMPLATES = 1_000

export function createSetupWarnings({ recorder, log }: Pick<ControllerDeps, 'recorder' | 'log'>): SetupWarnings {
  const published = new LRUCache<string, Set<string>>({ max: MAX_TEMPLATES })
  return ({ instance, pool }, message) => {
    const event = { type: 'Warning', reason: Reason.SetupWarning, message } as const
    log.warn({ instance: objectKey(instance), reason: event.reason }, message)
    recorder.record(instance, event)
    if (pool.state !== 'found') return
    const template = `${pool.pool.metadata.uid}/${instance.status?.specHash}`
    const messages = published.get(template) ?? new Set()
    if (messages.has(message) || messages.size >= MAX_WARNINGS_PER_TEMPLATE) return
    published.set(template, messages.add(message))
    recorder.record(pool.pool, event)
  }
}
