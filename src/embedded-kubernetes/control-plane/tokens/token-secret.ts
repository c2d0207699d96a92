/** Recognizes the Secrets that contain a ServiceAccount token. */
import type { Entry } from '../store/entry.ts'

const TYPE = 'kubernetes.io/service-account-token'

/** Returns true for a ServiceAccount token Secret. It searches the JSON text first, which avoids parsing Secrets of other types. */
export function isTokenSecret(entry: Entry): boolean {
  return entry.text.includes(TYPE) && entry.object['type'] === TYPE
}
