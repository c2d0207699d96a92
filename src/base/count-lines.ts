/** Returns the number of line breaks in a text. Splitting it instead would take gigabytes for a large file of blank lines. */
export function countLines(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1
  return count
}
