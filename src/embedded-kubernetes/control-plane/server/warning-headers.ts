/** Builds `Warning` header values. Their total size is limited, because a proxy in front of the client may refuse large headers. */

/**
 * If the warnings together are longer than `MAX_TOTAL`, each is cut to `MAX_SHORTENED` characters. Once the cut ones
 * reach `MAX_TOTAL`, the rest are dropped `[k8s warning recorder]`.
 */
const MAX_TOTAL = 4096
const MAX_SHORTENED = 256

/**
 * Returns the values of the `Warning` header.
 * @param known the values that the response already has. They come first and count toward the limit.
 */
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

/** Replaces every character outside printable ASCII with `?`, because a header cannot contain line breaks or characters beyond Latin-1. */
function printable(text: string): string {
  return text.replace(/[^\x20-\x7e]/gu, '?')
}

function lengthOf(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + text.length, 0)
}
