/** Builds `Warning` header values. Their total size stays small enough for any proxy in front of the client. */

/** The total length of all warnings, and the length to which each is truncated beyond that `[k8s warning recorder]`. */
const MAX_TOTAL = 4096
const MAX_SHORTENED = 256

/** @param known values that are set already */
export function warningHeaders(texts: readonly string[], known: readonly string[] = []): string[] {
  const limit = MAX_TOTAL - lengthOf(known)
  const all = texts.map(printable)
  const told = lengthOf(all) <= limit ? all : shortened(all, limit)
  return [...known, ...told.map((text) => `299 - "${text.replace(/["\\]/g, '\\$&')}"`)]
}

function shortened(texts: readonly string[], limit: number): string[] {
  const told: string[] = []
  let length = 0
  for (const text of texts) {
    if (length >= limit) break
    const start = text.slice(0, MAX_SHORTENED)
    told.push(start)
    length += start.length
  }
  return told
}

/** A header holds neither line breaks nor anything beyond Latin-1. */
function printable(text: string): string {
  return text.replace(/[^\x20-\x7e]/gu, '?')
}

function lengthOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length, 0)
}
