/** Reads a kind that a session can do without: from its informer, or else from a list that is reused for a while. */

import { apiVersionOf, type KubeObject, type ResourceType } from '../../api/resource.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { Unreadable } from '../../core/placement/model.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { listInPages, type Selectors } from '../../kube/list-in-pages.ts'

/** How long the list of a kind that is not watched is reused. */
const MAX_AGE_MS = 15_000

/** A supported cluster may have these only in a beta version, so a list that is not found does not show that there are none. */
const HAS_BETA_VERSIONS: ReadonlySet<string> = new Set(['resourceslices'])

export interface Sources {
  readonly client: KubeClient
  readonly clock: Clock
  /** Starts an informer. Returns a function that gives the cached objects, or undefined while the cache is not in sync. */
  watch<T extends KubeObject>(
    type: ResourceType<T>,
    trim: (object: T) => T,
    selectors?: Selectors,
  ): () => readonly T[] | undefined
}

export interface Reading<T> {
  readonly objects?: readonly T[]
  readonly problem?: Unreadable
}

interface Need {
  /** Reports whether the caller needs this kind. It is called only if the kind is not cached and would have to be listed. */
  readonly isNeeded?: () => boolean
  readonly fresh?: boolean
}

export function problemOf(resource: string, error: unknown): Unreadable {
  if (!isKubeError(error)) throw error
  return { resource, forbidden: error.code === 'Forbidden', message: truncate(error.message) }
}

export function createReader<T extends KubeObject>(
  { client, clock, watch }: Sources,
  type: ResourceType<T>,
  trim: (object: T) => T,
  selectors?: Selectors,
): (need: Need) => Promise<Reading<T>> {
  const cached = watch(type, trim, selectors)
  const list = async (): Promise<Reading<T>> => {
    try {
      return { objects: await listInPages(client, type, trim, selectors) }
    } catch (error) {
      if (!isKubeError(error, 'NotFound')) return { problem: problemOf(type.plural, error) }
      if (!HAS_BETA_VERSIONS.has(type.plural)) return { objects: [] }
      const message = `the cluster does not serve ${apiVersionOf(type)}`
      return { problem: { resource: type.plural, forbidden: false, isUnserved: true, message } }
    }
  }
  let last: { readonly at: number; readonly reading: Promise<Reading<T>> } | undefined
  return async ({ fresh = false, isNeeded = () => true }) => {
    const objects = fresh ? undefined : cached()
    if (objects !== undefined) {
      last = undefined
      return { objects }
    }
    if (!isNeeded()) return {}
    const now = clock.monotonic()
    if (fresh || last === undefined || now - last.at >= MAX_AGE_MS) last = { at: now, reading: list() }
    return await last.reading
  }
}
