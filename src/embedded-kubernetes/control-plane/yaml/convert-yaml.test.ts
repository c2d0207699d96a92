import { describe, expect, it } from 'vitest'
import { convertYaml } from './convert-yaml.ts'

const readYaml = async (text: string): Promise<unknown> => JSON.parse(await convertYaml('toJson', text))
const keys = (count: number): string => Array.from({ length: count }, (_, index) => `key-${index}: v\n`).join('')

/** Each list refers to the previous one nine times. */
function bomb(levels: number): string {
  const next = (_: unknown, level: number): string => `a${level + 1}: &a${level + 1} [${`*a${level}, `.repeat(9)}x]\n`
  return `a0: &a0 [x]\n${Array.from({ length: levels }, next).join('')}`
}

describe('a YAML body', () => {
  it('with tens of thousands of keys is parsed in linear time, without blocking other work', async () => {
    let turns = 0
    const count = (): void => {
      turns += 1
    }
    const waiting = setInterval(count, 1)
    // Comparing this many keys pairwise would take many seconds.
    const value = await readYaml(keys(20_000))
    clearInterval(waiting)
    expect(Object.keys(value as object)).toHaveLength(20_000)
    expect(turns).toBeGreaterThan(2)
  })

  it.each([
    ['says a key twice', 'a: 1\nb:\n  c: 1\n  d: 2\n  c: 3\n', 'line 5: key "c" already set in map'],
    ['is large and says a key twice', `${keys(6000)}key-1: v`, 'line 6001: key "key-1" already set in map'],
    ['nests too deep', `a: ${'['.repeat(5000)}${']'.repeat(5000)}`, 'exceeded max depth of 400'],
    ['holds two documents', 'a: 1\n---\nb: 1\n', 'line 2: there is more than one document'],
    ['multiplies by aliases', bomb(9), 'Excessive alias count'],
  ])('that %s is refused', async (...[, text, message]) => {
    await expect(readYaml(text)).rejects.toThrow(message)
  })
})
