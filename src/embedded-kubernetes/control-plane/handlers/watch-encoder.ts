/** Encodes watch events as JSON lines in the negotiated format. */

import type { StoredObject } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import type { Entry, StoreEventType } from '../store/entry.ts'
import { Entry as StoreEntry } from '../store/entry.ts'
import type { ApiRequest } from './api-request.ts'
import { includeObjectOf, metadataText } from './encode.ts'

export type WatchEventType = StoreEventType | 'BOOKMARK'

/** Encodes one watch event as a line, including the trailing line feed. */
export type WatchEncoder = (type: WatchEventType, view: Entry) => Buffer

const INITIAL_EVENTS_END = 'k8s.io/initial-events-end'

export async function watchEncoder(request: ApiRequest): Promise<WatchEncoder> {
  const { media } = request
  switch (media.form) {
    case 'table':
      return await tableEncoder(request)
    case 'metadata':
      return (type, view) => line(type, metadataText(view, media))
    case 'object':
      return objectLine
  }
}

function line(type: string, text: string): Buffer {
  return Buffer.from(`{"type":"${type}","object":${text}}\n`)
}

let last: { type: string; view: Entry; bytes: Buffer } | undefined

/** Watchers of an event are notified consecutively, so the line encoded for the first is reused for the rest. */
function objectLine(type: WatchEventType, view: Entry): Buffer {
  if (last?.view === view && last.type === type) return last.bytes
  const bytes = line(type, view.text)
  last = { type, view, bytes }
  return bytes
}

/** Returns an encoder that sends each event as a Table with one row. Only the first event includes the column definitions. */
async function tableEncoder({ definition, core, query, media }: ApiRequest): Promise<WatchEncoder> {
  const { renderTable } = await import('../table/table.ts')
  const includeObject = includeObjectOf(query)
  let withColumns = true
  return (type, view) => {
    const { object } = view
    const listMeta = { resourceVersion: object.metadata.resourceVersion }
    const table = renderTable(definition, [object], { includeObject, now: core.now(), listMeta, withColumns })
    withColumns = false
    return line(type, JSON.stringify({ ...table, apiVersion: `meta.k8s.io/${media.version}` }))
  }
}

/**
 * Returns the object of a BOOKMARK event, which carries only the current resourceVersion and, if `endsInitial`, the
 * annotation that ends the initial events.
 */
export function bookmarkEntry({ definition, core }: ApiRequest, endsInitial: boolean): Entry {
  const metadata = {
    resourceVersion: String(core.store.revision),
    ...(endsInitial ? { annotations: { [INITIAL_EVENTS_END]: 'true' } } : {}),
  }
  const object = { kind: definition.kind, apiVersion: apiVersionOf(definition.group, definition.version), metadata }
  const text = JSON.stringify(object)
  return new StoreEntry('', core.store.revision, text)
}

export function errorLine(status: Record<string, unknown>): Buffer {
  return line('ERROR', JSON.stringify(status))
}

/**
 * Returns a copy of an entry with another resourceVersion. When an object stops matching a watch's selector, the
 * DELETED event carries its previous state with the revision of that change.
 */
export function withRevision(view: Entry, revision: number): Entry {
  const object: StoredObject = view.copy()
  object.metadata.resourceVersion = String(revision)
  return new StoreEntry(view.key, revision, JSON.stringify(object), object)
}
