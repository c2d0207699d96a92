/** The view and its filters are in the fragment of the URL, as in `#/pools/ci?q=outdated`. */
import { signal } from '@preact/signals'

function parse() {
  const [, section = '', name = '', search] = /^#\/([^/?]*)\/?([^?]*)\??(.*)$/.exec(location.hash) ?? []
  return { section: section || 'pools', name, query: new URLSearchParams(search) }
}

export const route = signal(parse())
addEventListener('hashchange', () => {
  route.value = parse()
})

export const parameter = (name: string): string => route.value.query.get(name) ?? ''

/** Changes a filter without adding to the history. An empty value removes it. */
export function setParameter(name: string, value: string): void {
  const { section, name: object, query } = parse()
  if (value === '') query.delete(name)
  else query.set(name, value)
  history.replaceState(null, '', `#/${section}${object && `/${object}`}${query.size > 0 ? `?${query}` : ''}`)
  route.value = parse()
}

/** Returns the items whose words contain every term of the filter, and no term that begins with `!`. */
export function filtered<T>(items: readonly T[], wordsOf: (item: T) => readonly (string | false | undefined)[]) {
  const terms = parameter('q').toLowerCase().split(/\s+/)
  const given = terms.filter((term) => term !== '' && term !== '!')
  if (given.length === 0) return items
  return items.filter((item) => {
    const words = wordsOf(item).filter(Boolean).join(' ').toLowerCase()
    return given.every((term) => (term.startsWith('!') ? !words.includes(term.slice(1)) : words.includes(term)))
  })
}
