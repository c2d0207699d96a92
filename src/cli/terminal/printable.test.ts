import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { printableJson, printableYaml } from './printable.ts'

test('data keeps its value, and no control character reaches the terminal', async () => {
  const value = { 'a\u202eb': ['x\u202ey', 'two\nlines\u2066', '\u009b\u001b[31m', 'plain'] }
  for (const text of [printableJson(value), await printableYaml(value)]) {
    expect(text).toMatch(/^[ -~\n]+$/)
    expect(parse(text)).toEqual(value)
  }
})
