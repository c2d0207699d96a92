import { describe, expect, it } from 'vitest'
import { atOnce } from '../../../base/steps.ts'
import { scanJson } from './scan-json.ts'

const scan = (text: string) => atOnce(scanJson(text))

describe('duplicate fields', () => {
  it.each([
    ['{}', []],
    ['{"a":1,"b":{"a":2}}', []],
    ['{"a":1,"a":2,"a":3}', ['a']],
    ['{"a":{"b":1,"b":2}}', ['a.b']],
    ['{"a":[{"b":1},{"b":1,"b":2}]}', ['a[1].b']],
    ['{"a":[[1],[{"b":1,"b":2}]]}', ['a[1][0].b']],
    ['{"a":"x,\\"a\\":{[","b":1}', []],
    ['{"a\\u0062":1,"ab":2}', ['ab']],
    ['{"a":"\\\\","a":1}', ['a']],
    ['{ "a" : [ "a", "a" ] , "c" : "a" }', []],
    ['[{"a":1,"a":2}]', ['[0].a']],
    ['{"__proto__":1,"__proto__":2,"constructor":1}', ['__proto__']],
  ])('of %s are %j', (text, expected) => {
    expect([...scan(text).duplicates.keys()]).toEqual(expected)
  })

  it('know which fields come before them', () => {
    const follows = scan('{"x":1,"a":[{"x":1},{"b":1,"x":1,"b":2,"y":1},{"y":1}],"y":1}').duplicates.get('a[1].b')!
    expect(['x', 'a[0].x', 'a[1].x', 'a[1].y', 'a[2].y', 'y'].filter(follows)).toEqual(['x', 'a[0].x', 'a[1].x'])
  })
})

it.each([
  ['', true],
  [' ', true],
  ['{"a":[1', true],
  ['"a', true],
  ['"a\\"', true],
  ['{"\\x":"}"', true],
  ['{"a":"{["}', false],
  ['{"a":x}', false],
])('%s is truncated: %s', (text, expected) => {
  expect(scan(text).truncated).toBe(expected)
})

it('refuses the first level that is too deep, within one step', () => {
  expect(scan('['.repeat(400) + ']'.repeat(400)).truncated).toBe(false)
  expect(() => scanJson('['.repeat(401) + ' '.repeat(1_000_000)).next()).toThrow('nests deeper than 400 levels')
})
