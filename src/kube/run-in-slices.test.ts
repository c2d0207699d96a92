import { expect, test } from 'vitest'
import { mapInSteps } from '../base/steps.ts'
import { runInSlices } from './run-in-slices.ts'

test('other work runs once a slice is used up', async () => {
  let [time, hasRun] = [0, false]
  setImmediate(() => {
    hasRun = true
  })
  const steps = mapInSteps([1, 1, 100, 1], (ms) => {
    time += ms
    return hasRun
  })
  expect(await runInSlices({ monotonic: () => time }, steps)).toEqual([false, false, false, true])
})
