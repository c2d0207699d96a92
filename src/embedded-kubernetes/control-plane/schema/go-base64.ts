/** Validates base64 as Go decodes it: line breaks are skipped, an empty string is valid, and padding is required. */

const VALID = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/
const LINE_ENDS = /[\r\n]+/g

export function isGoBase64(text: string): boolean {
  return VALID.test(text) || VALID.test(text.replace(LINE_ENDS, ''))
}

/** Re-encodes the bytes as Go does. Invalid base64 is returned unchanged. */
export function canonicalBase64(text: string): string {
  return isGoBase64(text) ? Buffer.from(text, 'base64').toString('base64') : text
}

/** Returns the offset at which Go's decoder fails: an invalid character or an incomplete group of four. Call it only for invalid input. */
export function base64FaultAt(text: string): number {
  let inGroup = 0
  for (let at = 0; at < text.length; at++) {
    const char = text.charAt(at)
    if (char === '\n' || char === '\r') continue
    if (char === '=') return faultOfPadding(text, at, inGroup)
    if (!/[A-Za-z0-9+/]/.test(char)) return at
    inGroup = (inGroup + 1) % 4
  }
  return text.length - inGroup
}

function faultOfPadding(text: string, at: number, inGroup: number): number {
  if (inGroup < 2) return at
  const next = afterLineEnds(text, at + 1)
  if (inGroup === 3) return next
  // A group of two characters needs two padding characters.
  if (next === text.length) return next
  return text.charAt(next) === '=' ? afterLineEnds(text, next + 1) : next - 1
}

function afterLineEnds(text: string, from: number): number {
  let at = from
  while (text.charAt(at) === '\n' || text.charAt(at) === '\r') at++
  return at
}
