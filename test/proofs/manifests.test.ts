/** A third of `npm run conformance -- manifests`. */
import { expect, it, onTestFinished } from 'vitest'
import { compareSurvey } from '../conformance/manifests/survey.ts'
import { startOurs } from '../conformance/servers.ts'

it('accepts and refuses mutated manifests as a real server does', async () => {
  const ours = await startOurs()
  onTestFinished(() => ours.stop())
  const { total, sameFields, surprises: unexpected } = await compareSurvey(ours.endpoint, 3)
  expect(unexpected).toEqual([])
  expect(sameFields / total).toBeGreaterThan(0.96)
})
