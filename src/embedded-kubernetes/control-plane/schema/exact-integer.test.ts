import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { convertYaml } from '../yaml/convert-yaml.ts'
import { parseExactJson } from './exact-integer.ts'
import { cloneJson, equalJson } from './json.ts'

it('keeps every int64 through parsing, copying, comparing and YAML', async () => {
  await fc.assert(
    fc.property(fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n), async (integer) => {
      const text = `{"a":[${integer}],"b":" ${integer}"}`
      expect(JSON.stringify(cloneJson(parseExactJson(text)))).toBe(text)
      expect(equalJson(parseExactJson(text), parseExactJson(text))).toBe(true)
      expect(equalJson(parseExactJson(`${integer}`), parseExactJson(`${integer ^ 1n}`))).toBe(false)
      expect(await convertYaml('toJson', await convertYaml('fromJson', text))).toBe(text)
    }),
    { seed: 7 },
  )
})

it.each([
  '[0.12345678901234568,1.2345678901234568e+29,12345678901234567000]',
  '{"__proto__":9007199254740993,"a":"\\" 9007199254740993","b":[{"c":-9007199254740993}]}',
])('leaves fractions, strings and names alone in %s', (text) => {
  expect(JSON.stringify(parseExactJson(text))).toBe(text)
})
