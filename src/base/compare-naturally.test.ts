import { expect, test } from 'vitest'
import { compareNaturally } from './compare-naturally.ts'

test('every pair of these names is in order', () => {
  const names = [
    '',
    '9',
    '10',
    'ip-10-0-2-9',
    'ip-10-0-10-1',
    'node',
    'node2',
    'node2a',
    'node10',
    'node10-2',
    'node11',
    'nodeb',
  ]
  for (const [i, a] of names.entries())
    expect(
      names.map((b) => Math.sign(compareNaturally(a, b))),
      a,
    ).toEqual(names.map((_, j) => Math.sign(i - j)))
})
