import { expect, test } from 'vitest'
import { type Gate, weakenings } from './gate.ts'

const gateOf = (dev: object, prod: object): Gate => ({
  revision: 1,
  checks: 0,
  clusters: [
    { context: 'dev', id: 'a', wave: 0, bakeMs: 60_000, needsApproval: false, ...dev },
    { context: 'prod', id: 'b', wave: 1, bakeMs: 60_000, needsApproval: false, ...prod },
  ],
})

test.each<[string, object, object, string | undefined]>([
  ['other names for the same clusters', { context: 'test' }, { context: 'live' }, undefined],
  ['a rebuilt cluster', { id: 'c' }, {}, undefined],
  ['stricter rules', { bakeMs: 120_000 }, { needsApproval: true }, undefined],
  ['a shorter bake time of the last wave', {}, { bakeMs: 0 }, undefined],
  ['swapped names', { id: 'b' }, { id: 'a' }, 'the context prod now leads to the cluster that was dev'],
  ['one wave for both', {}, { wave: 0 }, 'the cluster that was prod no longer waits for the one that was dev'],
])('a file with %s', (_name, dev, prod, first) => {
  expect(weakenings(gateOf({}, {}), gateOf(dev, prod), true)[0]).toBe(first)
})
