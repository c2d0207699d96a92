/**
 * Reports whether two statuses are equal, in which case nothing has to be written. Key order and undefined fields are
 * ignored. It runs very often, so it copies nothing and does not descend into identical objects.
 */
export function sameStatus(left: unknown, right: unknown): boolean {
  if (left === right) return true
  if (!isBranch(left) || !isBranch(right) || Array.isArray(left) !== Array.isArray(right)) return false
  for (const key in left) if (!sameStatus(left[key], right[key])) return false
  for (const key in right) if (right[key] !== undefined && left[key] === undefined) return false
  return true
}

export const isBranch = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null
