/** Compares resourceVersions. Within one resource they are increasing decimal numbers; anything else is not comparable. */

const DECIMAL = /^(0|[1-9]\d*)$/

/**
 * Returns a negative number if `a` is older than `b`, a positive one if it is newer, 0 if they are equal, and undefined
 * if they cannot be compared.
 */
export function compareResourceVersions(a: string | undefined, b: string | undefined): number | undefined {
  if (a === undefined || b === undefined) return undefined
  if (a === b) return 0
  if (!DECIMAL.test(a) || !DECIMAL.test(b)) return undefined
  // The versions are compared as text, because they can have more digits than a JavaScript number holds exactly.
  return a.length === b.length ? (a < b ? -1 : 1) : a.length - b.length
}

export function isNewer(a: string | undefined, b: string | undefined): boolean {
  const order = compareResourceVersions(a, b)
  return order !== undefined && order > 0
}
