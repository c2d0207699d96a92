/** Encodes and decodes the `continue` token of a paginated list, which contains the last key that was sent and the revision of the list. */
import { parseJson } from '../../../base/parse-json.ts'

export interface ContinueToken {
  /**
   * The revision at which the list is read. The value -1 continues at the current revision, which may be inconsistent
   * with the earlier pages.
   */
  readonly revision: number
  readonly lastKey: string
  /** The time at which the first page at this revision was served, in epoch milliseconds. */
  readonly since?: number | undefined
}

export function encodeContinue({ revision, lastKey, since }: ContinueToken): string {
  return Buffer.from(JSON.stringify({ v: 'meta.k8s.io/v1', rv: revision, start: lastKey, since })).toString('base64url')
}

/** Returns undefined for an invalid token. */
export function decodeContinue(text: string): ContinueToken | undefined {
  const value = parseJson(Buffer.from(text, 'base64url').toString('utf8'))
  if (typeof value !== 'object' || value === null) return undefined
  const { rv, start, since } = value as { rv?: unknown; start?: unknown; since?: unknown }
  if (typeof rv !== 'number' || !Number.isInteger(rv) || typeof start !== 'string') return undefined
  return { revision: rv, lastKey: start, since: typeof since === 'number' ? since : undefined }
}
