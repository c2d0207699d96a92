/** A third of `npm run conformance -- updates`. */
import { expect, it } from 'vitest'
import { compareUpdates, KNOWN_UPDATE_DIFFERENCES } from '../conformance/updates/compare-updates.ts'
import { readFromRoot } from '../support/harness/manual.ts'

it('accepts, refuses and stores updates as a real server does', async () => {
  const { total, differences } = await compareUpdates(3)
  expect(differences.filter(({ topic }) => topic === undefined)).toEqual([])
  expect(total).toBeGreaterThan(2000)
})

it('documents the updates that differ', () => {
  const page = readFromRoot('docs/reference/control-plane-differences.md')
  expect(KNOWN_UPDATE_DIFFERENCES.filter(([, topic]) => !page.includes(`| ${topic}`))).toEqual([])
})
