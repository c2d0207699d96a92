/**
 * Lists all objects of a kind in pages. Each object is reduced to what the caller's `keep` function returns, so the
 * full objects of a large cluster are never in memory at once.
 */
import type { KubeObject, ResourceType } from '../api/resource.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { KubeClient, ListOptions, ListResult } from './client/client.ts'
import { isKubeError } from './errors.ts'
import { ignoreNotFound } from './get-if-present.ts'

const PAGE_SIZE = 500
/**
 * The maximum number of attempts at a list whose continue token expires. A few are enough: tokens expire when the
 * server compacts its history, so a list that restarts right afterwards has minutes to finish.
 */
const MAX_ATTEMPTS = 3

export type Selectors = Pick<ListOptions, 'labelSelector' | 'fieldSelector'>

/**
 * Returns a function that reads the whole list. If it fails with `Unreachable`, `Timeout` or `TooManyRequests`, the
 * next call continues at the page that failed.
 */
export function resumableList<T extends KubeObject, R>(
  client: KubeClient,
  type: ResourceType<T>,
  keep: (object: T) => R,
  options: ListOptions,
): () => Promise<ListResult<R>> {
  let items: R[] = []
  let next: string | undefined
  const readPages = async (): Promise<ListResult<R>> => {
    for (;;) {
      const page: ListResult<T> = await client.list(
        type,
        omitUndefined<ListOptions>({ limit: PAGE_SIZE, ...options, continue: next }),
      )
      for (const item of page.items) items.push(keep(item))
      next = page.continue
      if (next === undefined) return { items, resourceVersion: page.resourceVersion }
    }
  }
  const read = (attempt = 1): Promise<ListResult<R>> =>
    readPages().catch((error: unknown) => {
      // After these errors, the continue token is kept for the next call. Any other error may mean that the token is
      // invalid, as after a restore of etcd, so the list starts again.
      if (isKubeError(error, 'Unreachable', 'Timeout', 'TooManyRequests')) throw error
      items = []
      next = undefined
      if (!isKubeError(error, 'Gone') || attempt >= MAX_ATTEMPTS) throw error
      return read(attempt + 1)
    })
  return read
}

export async function listInPages<T extends KubeObject, R>(
  client: KubeClient,
  type: ResourceType<T>,
  keep: (object: T) => R,
  options: ListOptions = {},
): Promise<R[]> {
  return (await resumableList(client, type, keep, options)()).items
}

/** Lists all objects of a kind like `listInPages`, but returns an empty list if the cluster does not serve the kind. */
export async function listIfServed<T extends KubeObject, R>(
  client: KubeClient,
  type: ResourceType<T>,
  keep: (object: T) => R,
  selectors: Selectors = {},
): Promise<R[]> {
  return (await ignoreNotFound(listInPages(client, type, keep, selectors))) ?? []
}
