/**
 * Serves OpenAPI v3 as one document per group version, which kubectl reads for `explain`, `create`, `apply` and `diff`.
 * Each document is built on its first request. The index lists a hash for each, and clients cache a document until its
 * hash changes.
 */

import { createHash } from 'node:crypto'
import { memoize } from '../../../base/memoize.ts'
import { resourceTable } from '../builtin/tables.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { componentsOf } from './components.ts'
import { pathsOf } from './paths.ts'

/** The resource definitions of each document, keyed by a path such as `apis/apps/v1`, and the documents and index built so far. */
interface Documents {
  readonly members: ReadonlyMap<string, readonly ResourceDefinition[]>
  readonly built: Map<string, string>
  index?: string
}

/** The cache of documents that have only built-in kinds. These never change, so they stay cached when CRDs change. */
const builtinDocuments = new Map<string, string>()

/**
 * Returns the `/openapi/v3` index, which lists the URL of every document. The index and the documents are cached by the
 * identity of `definitions`, so pass the same array until the served resources change.
 */
export function openapiIndex(definitions: readonly ResourceDefinition[]): string {
  const documents = documentsOf(definitions)
  documents.index ??= JSON.stringify({
    paths: Object.fromEntries(
      [...documents.members].map(([path, members]) => [
        path,
        { serverRelativeURL: `/openapi/v3/${path}?hash=${hashOf(path, members)}` },
      ]),
    ),
  })
  return documents.index
}

/** Returns the OpenAPI v3 document for `path`, which is `api/v1` or `apis/GROUP/VERSION`, or undefined if that is not served. */
export function openapiDocument(path: string, definitions: readonly ResourceDefinition[]): string | undefined {
  const { members, built } = documentsOf(definitions)
  const own = members.get(path)
  if (own === undefined) return undefined
  const store = own.every(({ origin }) => origin === 'builtin') ? builtinDocuments : built
  return store.getOrInsertComputed(path, () => JSON.stringify(buildDocument(own)))
}

/** Returns the hash that the `/openapi/v3` index lists for the document at `path`. */
export function openapiHash(path: string, definitions: readonly ResourceDefinition[]): string {
  return hashOf(path, documentsOf(definitions).members.get(path) ?? [])
}

const documentsOf = memoize((definitions: readonly ResourceDefinition[]): Documents => {
  const members = Map.groupBy(definitions, ({ group, version }) =>
    group === '' ? `api/${version}` : `apis/${group}/${version}`,
  )
  return { members, built: new Map() }
})

function buildDocument(definitions: readonly ResourceDefinition[]): object {
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: resourceTable().kubernetes },
    paths: pathsOf(definitions),
    components: {
      schemas: componentsOf(definitions),
      securitySchemes: { BearerToken: { type: 'apiKey', in: 'header', name: 'authorization' } },
    },
  }
}

function hashOf(path: string, definitions: readonly ResourceDefinition[]): string {
  const hash = createHash('sha256').update(`${resourceTable().kubernetes} ${path}`)
  for (const definition of definitions) {
    if (definition.origin === 'custom') hash.update(fingerprint(definition))
  }
  return hash.digest('hex').toUpperCase()
}

/** Returns a fingerprint of everything that the document shows of a custom kind. */
const fingerprint = memoize((definition: ResourceDefinition): string => {
  const { kind, listKind, plural, namespaced, verbs, subresources } = definition
  const text = JSON.stringify([kind, listKind, plural, namespaced, verbs, subresources, definition.schema()])
  return createHash('sha256').update(text).digest('hex')
})
