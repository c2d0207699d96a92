import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { KubeClient, ListOptions, ListResult } from '../../kube/client/client.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'

const PAGE_SIZE = 500

export type Selectors = Pick<ListOptions, 'labelSelector' | 'fieldSelector'>

/** Lists a whole kind. Only what `keep` returns outlives a page, so a large cluster is never in memory in full. */
export async function listInPages<T extends KubeObject, R>(
  client: KubeClient,
  type: ResourceType<T>,
  keep: (object: T) => R,
  selectors: Selectors = {},
): Promise<R[]> {
  const kept: R[] = []
  let next: string | undefined
  do {
    const page: ListResult<T> = await client.list(
      type,
      omitUndefined<ListOptions>({ ...selectors, limit: PAGE_SIZE, continue: next }),
    )
    for (const item of page.items) kept.push(keep(item))
    next = page.continue
  } while (next !== undefined)
  return kept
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
