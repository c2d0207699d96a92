import { expect, it } from 'vitest'
import { judgeSoak } from '../../bench/support/soak-verdict.ts'

/** A sample each minute. */
const samplesOf = (heapAt: (minute: number) => number) =>
  Array.from({ length: 46 }, (_, minute) => ({ minute, leases: 0, figures: { heap: heapAt(minute) }, residentMiB: {} }))
const FLAT = { minutes: 45, leases: 3000, errors: [], operatorMinutes: 30, samples: samplesOf(() => 1000) }

it.each([
  ['a flat run', {}, []],
  ['growth before the last third', { samples: samplesOf((minute) => Math.min(minute, 28)) }, []],
  ['one high sample', { samples: samplesOf((minute) => (minute === 45 ? 2000 : 1000)) }, []],
  [
    'steady growth',
    { samples: samplesOf((minute) => 1000 + 4 * minute) },
    ['heap grew from 1116 to 1176, by more than 5%'],
  ],
  ['too few leases', { leases: 2999 }, ['2999 leases, fewer than 3000']],
  ['an error', { errors: ['refused'] }, ['1 error']],
  ['a late restart', { operatorMinutes: 29 }, ['the last operator lived for 29 of 30 minutes']],
  ['no sample before the last third', { samples: FLAT.samples.slice(31) }, ['there are too few samples to compare']],
])('a soak judges %s', (_name, changes, misses) => {
  expect(judgeSoak({ ...FLAT, ...changes }).misses).toEqual(misses)
})
