import { expect, test } from 'vitest'
import { comparePodStarts } from '../../conformance/pod-starts/compare.ts'

test('a strict member starts and stops the pods that real kubelets did', { timeout: 600_000 }, async () => {
  const { differences, stopped } = await comparePodStarts()
  expect(differences).toEqual([])
  expect(stopped).toBeGreaterThan(140)
})
