/** Encodes objects and lists in the negotiated format. */

import { ApiError, badRequest } from '../errors.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { needsWebhook, viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import type { Entry } from '../store/entry.ts'
import { inTurns } from '../turns.ts'
import { convertYaml } from '../yaml/convert-yaml.ts'
import { type Answer, type ApiRequest, JSON_TYPE } from './api-request.ts'
import type { MediaChoice } from './negotiate.ts'

const YAML_TYPE = 'application/yaml'

export interface ListMeta {
  readonly resourceVersion: string
  readonly continue?: string
  readonly remainingItemCount?: number
}

/**
 * Returns the entry converted to the API version of the request.
 * @throws ApiError 500 if the conversion fails.
 */
export async function viewFor({ core, definition }: ApiRequest, entry: Entry): Promise<Entry> {
  await inTurns(prepareViews(core, definition, [entry]))
  return viewOf(definition, entry)
}

/** Encodes one object as a response in the negotiated format. For a dry run, `entry` was never stored. */
export async function answerObject(request: ApiRequest, status: number, entry: Entry): Promise<Answer> {
  const { definition, media } = request
  const view = needsWebhook(definition, entry) ? await viewFor(request, entry) : viewOf(definition, entry)
  if (media.form === 'table') return encodeAnswer(media, status, await tableText(request, view))
  return encodeAnswer(media, status, media.form === 'metadata' ? metadataText(view, media) : view.text)
}

/**
 * The approximate length of one chunk of a list response. A longer list is encoded chunk by chunk while it is sent, so
 * that a connection never keeps the whole text in memory.
 */
const PART_LENGTH = 128 * 1024

/** The envelope of a list, and how to encode its items. */
interface ListForm {
  readonly envelope: object
  readonly field: 'items' | 'rows'
  readonly itemTexts: (views: readonly Entry[]) => string[]
}

export async function answerList(request: ApiRequest, entries: readonly Entry[], meta: ListMeta): Promise<Answer> {
  const { definition, media } = request
  const form = media.form === 'table' ? await tableForm(request, meta) : listForm(request, meta)
  const views = entries.values().map((entry) => viewOf(definition, entry))
  const isLarge = entries.reduce((sum, { text }) => sum + text.length, 0) > PART_LENGTH
  if (!isLarge) return await encodeAnswer(media, 200, [...jsonParts(form, views)].join(''))
  if (media.encoding === 'json') return { status: 200, contentType: JSON_TYPE, body: jsonParts(form, views) }
  return { status: 200, contentType: YAML_TYPE, body: yamlParts(form, views) }
}

function* jsonParts({ envelope, field, itemTexts }: ListForm, views: Iterable<Entry>): Generator<string> {
  yield `${JSON.stringify(envelope).slice(0, -1)},"${field}":[`
  let separator = ''
  for (const batch of batches(views, PART_LENGTH)) {
    yield separator + itemTexts(batch).join(',')
    separator = ','
  }
  yield ']}'
}

async function* yamlParts({ envelope, field, itemTexts }: ListForm, views: Iterable<Entry>): AsyncGenerator<string> {
  yield `${await convertYaml('fromJson', JSON.stringify(envelope))}${field}:\n`
  for (const batch of batches(views, PART_LENGTH / 8))
    yield await convertYaml('fromJson', `[${itemTexts(batch).join(',')}]`)
}

function* batches(views: Iterable<Entry>, maxLength: number): Generator<Entry[]> {
  let batch: Entry[] = []
  let length = 0
  for (const view of views) {
    batch.push(view)
    length += view.text.length
    if (length < maxLength) continue
    yield batch
    batch = []
    length = 0
  }
  if (batch.length > 0) yield batch
}

async function tableForm({ definition, core, query, media }: ApiRequest, meta: ListMeta): Promise<ListForm> {
  const { renderTable } = await import('../table/table.ts')
  const options = { includeObject: includeObjectOf(query), now: core.now(), listMeta: { ...meta }, withColumns: true }
  const render = (views: readonly Entry[]) =>
    renderTable(
      definition,
      views.map(({ object }) => object),
      options,
    )
  return {
    envelope: { ...render([]), apiVersion: `meta.k8s.io/${media.version}`, rows: undefined },
    field: 'rows',
    itemTexts: (views) => render(views).rows.map((row) => JSON.stringify(row)),
  }
}

function isAList({ group, listKind }: ResourceDefinition): ApiError {
  const type = `*${group === '' ? 'core' : (group.split('.')[0] ?? '')}.${listKind}`
  const message = `you requested PartialObjectMetadata, but the requested object is a list (${type})`
  return new ApiError(406, 'NotAcceptable', message)
}

function listForm({ definition, media }: ApiRequest, meta: ListMeta): ListForm {
  if (media.of === 'object') throw isAList(definition)
  const metadata = media.form === 'metadata'
  const kind = metadata ? 'PartialObjectMetadataList' : definition.listKind
  const apiVersion = metadata ? `meta.k8s.io/${media.version}` : apiVersionOf(definition.group, definition.version)
  const itemText = metadata ? metadataItemOf(media) : itemTextOf(definition)
  const envelope = { kind, apiVersion, metadata: metadata ? meta : listMeta(definition, meta) }
  return { envelope, field: 'items', itemTexts: (views) => views.map(itemText) }
}

/** Lists of custom resources always include `continue`, even when it is empty. */
function listMeta({ origin }: ResourceDefinition, meta: ListMeta): ListMeta {
  return origin === 'custom' && meta.continue === undefined ? { continue: '', ...meta } : meta
}

/** Items in lists of built-in kinds omit `apiVersion` and `kind`. */
function itemTextOf({ origin, group, version, kind }: ResourceDefinition): (view: Entry) => string {
  if (origin === 'custom') return ({ text }) => text
  const prefix = `{"apiVersion":"${apiVersionOf(group, version)}","kind":"${kind}",`
  return ({ text }) => (text.startsWith(prefix) ? `{${text.slice(prefix.length)}` : text)
}

function metadataItemOf(media: MediaChoice): (view: Entry) => string {
  return (view) => (media.hasBareItems ? JSON.stringify({ metadata: view.object.metadata }) : metadataText(view, media))
}

export function metadataText(view: Entry, media: MediaChoice): string {
  return `{"kind":"PartialObjectMetadata","apiVersion":"meta.k8s.io/${media.version}","metadata":${JSON.stringify(view.object.metadata)}}`
}

type IncludeObject = 'None' | 'Metadata' | 'Object'

/**
 * Returns the `includeObject` parameter of a Table request, which defaults to `Metadata`.
 * @throws ApiError 400 if its value is unknown.
 */
export function includeObjectOf(query: URLSearchParams): IncludeObject {
  const value = query.get('includeObject')
  if (value === null || value === '' || value === 'Metadata') return 'Metadata'
  if (value === 'None' || value === 'Object') return value
  const rule = "must be 'Metadata', 'Object', 'None', or empty"
  throw badRequest(`Unable to convert to Table as requested: includeObject: Invalid value: "${value}": ${rule}`)
}

export async function tableText(request: ApiRequest, view: Entry): Promise<string> {
  const form = await tableForm(request, { resourceVersion: view.object.metadata.resourceVersion })
  return [...jsonParts(form, [view])].join('')
}

/** Builds a response from a JSON text, converting it to YAML if the client asked for that. */
export async function encodeAnswer(media: MediaChoice, status: number, text: string): Promise<Answer> {
  if (media.encoding === 'json') return { status, contentType: JSON_TYPE, body: text }
  return { status, contentType: YAML_TYPE, body: await convertYaml('fromJson', text) }
}
