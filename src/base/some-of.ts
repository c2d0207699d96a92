/** Joins the first `most` names and counts the rest, as in "a, b, c and 97 more", so that a message stays readable. */
export function someOf(names: readonly string[], most = 3): string {
  const more = names.length - most
  return more > 0 ? `${names.slice(0, most).join(', ')} and ${more} more` : names.join(', ')
}
