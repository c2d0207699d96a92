/** Lists a whole kind in pages. Only what `keep` returns outlives a page, so a large cluster is never in memory in full. */
import type { KubeObject, ResourceType } from '../api/resource.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import type { KubeClient, ListOptions, ListResult } from './client/client.ts'
import { isKubeError } from './errors.ts'
import { ignoreNotFound } from './get-if-present.ts'

const PAGE_SIZE = 500
/** A token expires at the server's next compaction, so a list that starts again right then has minutes. */
const MAX_ATTEMPTS = 3

export type Selectors = Pick<ListOptions, 'labelSelector' | 'fieldSelector'>

/** Returns a function that reads the list. After a failure, the next call continues at the page that failed. */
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
      // Any other answer may be about the token, as after a restore of etcd.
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

/** A cluster that does not serve the kind has no such objects. */
export async function listIfServed<T extends KubeObject, R>(
  client: KubeClient,
  type: ResourceType<T>,
  keep: (object: T) => R,
  selectors: Selectors = {},
): Promise<R[]> {
  return (await ignoreNotFound(listInPages(client, type, keep, selectors))) ?? []
}
