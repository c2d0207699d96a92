/** Detects status fields that the API server has silently pruned from a write, because the installed CRD is too old to have them. */
import type { KubeObject, ResourceType } from '../api/resource.ts'

type WithStatus = KubeObject & { readonly status?: object }

export class StatusPrunedError extends Error {
  override readonly name = 'StatusPrunedError'
  readonly code = 'StatusPruned'
  readonly type: ResourceType
  /** The status that was sent. */
  readonly status: object
  /** The object that the server returned after the write. */
  readonly stored: WithStatus

  constructor(type: ResourceType, status: object, stored: WithStatus) {
    const fields = prunedFields(status, stored).join(', ')
    super(
      `the CRD ${type.plural}.${type.group} is older than this operator: the API server drops ${fields}. Reconciling is paused until you upgrade the CRDs: \`kubectl apply -k deploy/crds\`, or restart Kobe without --no-install-crds`,
    )
    this.type = type
    this.status = status
    this.stored = stored
  }
}

/**
 * Checks that the server has stored every field of the status that was sent.
 * @throws StatusPrunedError if a field is missing from `stored`.
 */
export function assertStatusStored(type: ResourceType, status: object, stored: WithStatus): void {
  if (prunedFields(status, stored).length > 0) throw new StatusPrunedError(type, status, stored)
}

/**
 * Returns the paths of the fields in `status` that the stored object lacks. Values are not compared, because defaults
 * and webhooks may add or change some.
 */
export function prunedFields(status: object, stored: WithStatus): string[] {
  const paths = new Set<string>()
  collectMissing(status, stored.status ?? {}, 'status', paths)
  return [...paths]
}

function collectMissing(sent: object, stored: object, path: string, paths: Set<string>): void {
  for (const key in sent) {
    const value: unknown = Reflect.get(sent, key)
    const kept: unknown = Reflect.get(stored, key)
    if (value === kept || isAbsent(value)) continue
    const child = childPath(sent, path, key)
    if (isAbsent(kept)) paths.add(child)
    else if (typeof value === 'object' && typeof kept === 'object') collectMissing(value, kept, child, paths)
  }
}

const childPath = (parent: object, path: string, key: string): string =>
  Array.isArray(parent) ? `${path}[]` : `${path}.${key}`
const isAbsent = (value: unknown): value is null | undefined => value === undefined || value === null
