/** `npm run conformance -- rules schemas preconditions`. */
import { expect, it } from 'vitest'
import { compareAnswers, KNOWN_ANSWERS } from '../conformance/compare-answers.ts'
import { readFromRoot } from '../support/harness/manual.ts'

it.each([
  ['rules', 400],
  ['schemas', 2000],
  ['preconditions', 300],
] as const)('answers the survey of %s as a real server does', async (name, least) => {
  const { total, differences } = await compareAnswers(name)
  expect(differences.filter(({ topic }) => topic === undefined)).toEqual([])
  expect(total).toBeGreaterThan(least)
  expect(differences.length).toBeLessThan(total / 100)
})

it('documents the answers that differ', () => {
  const page = readFromRoot('docs/reference/control-plane-differences.md')
  expect(KNOWN_ANSWERS.filter(([, topic]) => !page.includes(`| ${topic}`))).toEqual([])
})
