/** Combines the label and field selectors of a list or watch into one predicate. */

import type { Steps } from '../../../base/steps.ts'
import { badRequest } from '../errors.ts'
import type { WriteCore } from '../registry/core.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import { fieldSelectorMatches, fieldValue, parseFieldSelector } from '../selectors/field-selector.ts'
import { parseLabelSelector } from '../selectors/label-selector.ts'
import { SelectorError } from '../selectors/selector-error.ts'
import type { Collection, Page, PageRequest } from '../store/collection.ts'
import type { Entry } from '../store/entry.ts'

export type Matches = (object: StoredObject) => boolean

/**
 * Returns a predicate for the `labelSelector` and `fieldSelector` of a query, or undefined if there is neither.
 * @throws ApiError 400 if a selector is malformed or names a field that cannot be selected.
 */
export function selectionOf(definition: ResourceDefinition, query: URLSearchParams): Matches | undefined {
  const labelText = query.get('labelSelector') ?? ''
  const fieldText = query.get('fieldSelector') ?? ''
  const labels = labelText === '' ? undefined : parsed(() => parseLabelSelector(labelText))
  const fields = fieldText === '' ? [] : parsed(() => parseFieldSelector(fieldText))
  for (const { path } of fields) requireSelectable(definition, path)
  if (labels === undefined && fields.length === 0) return undefined
  const read = (object: StoredObject, path: string): string =>
    definition.selectableValue?.(path)?.(object) ?? fieldValue(object, path)
  return (object) =>
    (labels === undefined || labels.matches(object.metadata.labels ?? {})) && fieldSelectorMatches(fields, object, read)
}

/**
 * Returns a filter that applies the selectors to a stored entry. It throws if the entry cannot be converted to the
 * request's API version, so that a list fails before any of its objects is sent or deleted.
 */
export function entryFilter(definition: ResourceDefinition, matches: Matches | undefined): (entry: Entry) => boolean {
  return (entry) => {
    const view = viewOf(definition, entry)
    return matches === undefined || matches(view.object)
  }
}

interface Listing extends Omit<PageRequest, 'matches'> {
  readonly revision: number
  readonly matches: Matches | undefined
}

/**
 * Returns one page of the entries that match the selectors. Any conversion webhook has been called by then, so `viewOf`
 * can return them in the request's API version.
 */
export function* selectPage(
  core: WriteCore,
  definition: ResourceDefinition,
  collection: Collection,
  listing: Listing,
): Steps<Page> {
  const { revision, matches, ...range } = listing
  // The collection's state is captured before the conversion webhook is called, because this revision may be compacted during the call.
  const selecting = collection.pageAt(revision, { ...range, matches: entryFilter(definition, matches) })
  if (definition.conversionWebhook !== undefined) {
    // One more entry than the limit is converted, because the filter also reads the first entry after the page. With a
    // selector, all entries are converted.
    const limit = matches === undefined && range.limit > 0 ? range.limit + 1 : 0
    yield* prepareViews(core, definition, (yield* collection.pageAt(revision, { ...range, limit })).entries)
  }
  return yield* selecting
}

function parsed<T>(parse: () => T): T {
  try {
    return parse()
  } catch (error) {
    throw error instanceof SelectorError ? badRequest(error.message, error) : error
  }
}

function requireSelectable(definition: ResourceDefinition, path: string): void {
  const metadata = path === 'metadata.name' || (path === 'metadata.namespace' && definition.namespaced)
  if (metadata || definition.selectableFields.includes(path)) return
  const plain = definition.origin === 'builtin' && definition.selectableFields.length === 0
  const scope = definition.namespaced ? '"metadata.name", "metadata.namespace"' : '"metadata.name"'
  throw badRequest(
    plain ? `"${path}" is not a known field selector: only ${scope}` : `field label not supported: ${path}`,
  )
}
