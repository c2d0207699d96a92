/** Compares what node operations do with their golden logs. After an intended change, run `npm run explore -- --update`. */
import { expect, test } from 'vitest'
import { goldenOf } from '../../explore/sequences/golden.ts'
import { NODE_TRACES, tellNodeTrace } from '../../explore/sequences/node-traces.ts'

test.for(Object.keys(NODE_TRACES))('%s acts as its golden log says', async (name) => {
  expect(await tellNodeTrace(name)).toBe(goldenOf({ name: `nodes/${name}` }))
})
