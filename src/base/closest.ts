/** Returns the name that `typed` most likely misspells, or undefined if none is close. Ties go to the earlier name. */
export function closest(typed: string, names: readonly string[]): string | undefined {
  let best: string | undefined
  let mostEdits = typed.length < 6 ? 1 : 2
  for (const name of names) {
    // The edit distance is at least the difference in length, so this name cannot be close. The check also keeps a very long input cheap.
    if (Math.abs(name.length - typed.length) > mostEdits) continue
    const edits = editDistance(typed.toLowerCase(), name.toLowerCase())
    if (edits > mostEdits) continue
    best = name
    mostEdits = edits - 1
  }
  return best
}

/** The number of insertions, deletions and substitutions that turn one text into the other. */
function editDistance(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_unused, index) => index)
  for (let i = 0; i < from.length; i++) {
    const next = [i + 1]
    for (let j = 0; j < to.length; j++) {
      const substitution = (row[j] ?? 0) + (from[i] === to[j] ? 0 : 1)
      next.push(Math.min(substitution, (row[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1))
    }
    row = next
  }
  return row[to.length] ?? 0
}
