export type Words = readonly (string | false | undefined)[]

/**
 * Returns the items whose words contain every term of the filter, ignoring case. A term that begins with `!` is
 * negated: the words must not contain the rest of it.
 */
export function filterByWords<T>(filter: string, items: readonly T[], wordsOf: (item: T) => Words): readonly T[] {
  const terms = filter.toLowerCase().split(/\s+/)
  const given = terms.filter((term) => term !== '' && term !== '!')
  if (given.length === 0) return items
  return items.filter((item) => {
    const words = wordsOf(item).filter(Boolean).join(' ').toLowerCase()
    return given.every((term) => (term.startsWith('!') ? !words.includes(term.slice(1)) : words.includes(term)))
  })
}
