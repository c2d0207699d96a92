/** Secrets that hold a token of a ServiceAccount. */
import type { Entry } from '../store/entry.ts'

const TYPE = 'kubernetes.io/service-account-token'

/** Checks the JSON text first, which avoids parsing Secrets of other types. */
export function isTokenSecret(entry: Entry): boolean {
  return entry.text.includes(TYPE) && entry.object['type'] === TYPE
}
