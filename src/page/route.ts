/** Keeps the current view and its filters in the URL fragment, as in `#/pools/ci?q=outdated`. */
import { signal } from '@preact/signals'
import { filterByWords, type Words } from '../base/filter-by-words.ts'

function parse() {
  const [, section = '', name = '', search] = /^#\/([^/?]*)\/?([^?]*)\??(.*)$/.exec(location.hash) ?? []
  return { section: section || 'pools', name, query: new URLSearchParams(search) }
}

export const route = signal(parse())
addEventListener('hashchange', () => {
  route.value = parse()
})

export const parameter = (name: string): string => route.value.query.get(name) ?? ''

/** Sets a query parameter of the current view without adding a browser history entry. An empty value removes the parameter. */
export function setParameter(name: string, value: string): void {
  const { section, name: object, query } = parse()
  if (value === '') query.delete(name)
  else query.set(name, value)
  history.replaceState(null, '', `#/${section}${object && `/${object}`}${query.size > 0 ? `?${query}` : ''}`)
  route.value = parse()
}

export const filtered = <T>(items: readonly T[], wordsOf: (item: T) => Words) =>
  filterByWords(parameter('q'), items, wordsOf)
