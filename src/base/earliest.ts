/** Returns the smallest of the given times or delays, ignoring undefined ones. Returns undefined if none is defined. */
export function earliest(...moments: readonly (number | undefined)[]): number | undefined {
  const known = moments.filter((moment) => moment !== undefined)
  return known.length === 0 ? undefined : Math.min(...known)
}
