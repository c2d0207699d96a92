/**
 * The names of three letters that the IANA database has. Intl also accepts others, and gives them meanings that few
 * people intend: it reads BST as the time of Bangladesh, and AST as that of Alaska.
 */
const SHORT_IANA_NAMES = new Set('CET EET EST GMT HST MET MST PRC ROC ROK UCT UTC WET'.split(' '))

/** Returns the canonical name of a time zone, or undefined if the zone is unknown or only an abbreviation. */
export function canonicalZone(timeZone: string): string | undefined {
  if (/^[a-z]{3}$/i.test(timeZone) && !SHORT_IANA_NAMES.has(timeZone.toUpperCase())) return undefined
  try {
    return Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}
