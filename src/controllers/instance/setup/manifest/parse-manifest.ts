import { hash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { DraftObject } from '../../../../api/resource.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { MAX_BODY_BYTES } from '../fetch/fetch-public.ts'
import { readYaml } from './manifest-yaml.ts'

export interface ManifestObject {
  /** The object's place in the manifest, for messages: `document 2`, or `document 2, item 1` inside a List. Counting starts at 1. */
  readonly position: string
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly namespace?: string
  /** The parsed object. Do not modify it, because it is cached and shared among members. */
  readonly object: Readonly<DraftObject>
  /** The hash of this object and its position. */
  readonly hash: string
}

export type Manifest =
  | { readonly valid: true; readonly objects: readonly ManifestObject[]; readonly warnings: readonly string[] }
  | { readonly valid: false; readonly reason: string }

export type ManifestParser = (text: string) => Promise<Manifest>

const API_VERSION = /^(?:[a-z0-9.-]+\/)?[a-z0-9]+$/

class InvalidManifest extends Error {}

export async function parseManifest(text: string): Promise<Manifest> {
  if (Buffer.byteLength(text) > MAX_BODY_BYTES) {
    return { valid: false, reason: `the manifest is larger than ${MAX_BODY_BYTES / 1024 / 1024} MiB` }
  }
  try {
    return { valid: true, ...(await contentOf(text)) }
  } catch (error) {
    if (error instanceof InvalidManifest) return { valid: false, reason: error.message }
    throw error
  }
}

async function contentOf(text: string): Promise<{ objects: ManifestObject[]; warnings: string[] }> {
  const warnings: string[] = []
  const objects: ManifestObject[] = []
  let count = 0
  for await (const document of readYaml(text)) {
    const position = `document ${++count}`
    if (!document.valid) throw new InvalidManifest(`${position} cannot be parsed: ${document.reason}`)
    for (const line of document.duplicateKeyLines)
      warnings.push(`${position}: line ${line} repeats a key; only the last value is used`)
    // A document that is empty or has only comments is skipped.
    if (document.value === null || document.value === undefined) continue
    objects.push(...objectsOfDocument(document.value, position, document.line))
  }
  return { objects, warnings }
}

/** Returns the objects of one YAML document. An error names the document's line and quotes no value, because any value may be secret. */
function objectsOfDocument(value: unknown, position: string, line: number): ManifestObject[] {
  try {
    return flattened(value, position)
  } catch (error) {
    if (!(error instanceof InvalidManifest)) throw error
    throw new InvalidManifest(`${error.message} (the document starts at line ${line})`)
  }
}

/** Returns the object in a document, or the items of a List such as `kubectl get -o yaml` prints. */
function flattened(value: unknown, position: string): ManifestObject[] {
  const fields = fieldsOf(value, position)
  if (isKustomization(fields))
    throw new InvalidManifest(
      `${position} is a kustomization; use the output of \`kubectl kustomize <folder>\` instead`,
    )
  const kind = textOf(fields, 'kind', position)
  const { items } = fields
  if (!kind.endsWith('List') || !Array.isArray(items)) return [objectOf(fields, kind, position)]
  return items.flatMap((item: unknown, index) => flattened(item, `${position}, item ${index + 1}`))
}

/**
 * Reports whether a document is a `kustomization.yaml`, which may omit `apiVersion` and `kind`. Flux's Kustomization is
 * an ordinary object and does not match.
 */
const isKustomization = ({ apiVersion, resources }: Record<string, unknown>): boolean =>
  typeof apiVersion === 'string' ? apiVersion.startsWith('kustomize.config.k8s.io/') : Array.isArray(resources)

function objectOf(fields: Record<string, unknown>, kind: string, position: string): ManifestObject {
  const apiVersion = textOf(fields, 'apiVersion', position)
  if (!API_VERSION.test(apiVersion)) {
    throw new InvalidManifest(`${position}: apiVersion is not valid`)
  }
  const metadata = fieldsOf(fields['metadata'] ?? {}, `${position}: metadata`)
  const name = textOf(metadata, 'name', `${position}: metadata`)
  const { namespace } = metadata
  if (namespace !== undefined && namespace !== null && typeof namespace !== 'string') {
    throw new InvalidManifest(`${position}: metadata.namespace must be text`)
  }
  return omitUndefined({
    position,
    apiVersion,
    kind,
    name,
    namespace: typeof namespace === 'string' && namespace !== '' ? namespace : undefined,
    object: { ...fields, metadata },
    hash: hash('sha256', `${position}\n${JSON.stringify(fields)}`),
  })
}

function fieldsOf(value: unknown, where: string): Record<string, unknown> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value }
  throw new InvalidManifest(`${where} is not an object`)
}

function textOf(fields: Record<string, unknown>, field: string, where: string): string {
  const value = fields[field]
  if (typeof value === 'string' && value !== '') return value
  throw new InvalidManifest(`${where} has no ${field}`)
}

/**
 * The limits of the cache of parsed manifests. The members of a pool have the same manifests, and parsing a large one
 * takes most of a second.
 */
const KEPT = { max: 128, maxSize: 2 * MAX_BODY_BYTES }

export function createManifestParser(): ManifestParser {
  const kept = new LRUCache<string, Promise<Manifest>>(KEPT)
  return (text) => {
    const key = hash('sha256', text)
    const manifest = kept.get(key) ?? parseManifest(text)
    kept.set(key, manifest, { size: text.length + 1 })
    return manifest
  }
}
