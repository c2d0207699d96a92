/**
 * Reads the first version of the embedded API server's SQLite file, which had neither checksums nor the table
 * `set_aside`. The server rewrites such a file in today's version when it opens it.
 */

interface Row {
  readonly key: string
  readonly revision: number
  readonly text: string
}

export const FIRST_STORAGE_LAYOUT = {
  version: 1,
  checksumColumn: 'NULL',
  hasSetAside: false,
  isWholeRow: matchesMetadata,
  isWholeCounter: (): boolean => true,
}

/** Checks a row that has no checksum, by comparing its key and revision with the object's own metadata. */
function matchesMetadata({ key, revision, text }: Row): boolean {
  try {
    const { metadata }: { metadata?: Record<string, unknown> } = JSON.parse(text)
    const namespace = metadata?.['namespace']
    const name = metadata?.['name']
    const own = namespace === undefined ? name : `${namespace}/${name}`
    return own === key && metadata?.['resourceVersion'] === String(revision)
  } catch {
    return false
  }
}
