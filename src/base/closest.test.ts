import { expect, test } from 'vitest'
import { closest } from './closest.ts'

test.each([
  ['ci-smal', 'ci-small'],
  ['ci-smlal', 'ci-small'],
  ['CI_Small', 'ci-small'],
  ['ci-smalle', 'ci-small'],
  ['ci-smallerr', 'ci-smaller'],
  ['gp', 'gpu'],
  ['cpx', undefined],
  ['ci-large', undefined],
  ['', undefined],
])('%j is closest to %j', (typed, name) => {
  expect(closest(typed, ['ci-small', 'ci-smaller', 'gpu'])).toBe(name)
})
