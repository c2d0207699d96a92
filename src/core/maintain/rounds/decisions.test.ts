import { expect, test } from 'vitest'
import { approvalOf, decisionsOfStart, mergeDecisions, type Rejection, rejectionOf } from './decisions.ts'
import type { Round } from './round.ts'

const at = (second: number): string => `2027-01-10T03:00:${String(second).padStart(2, '0')}Z`
const SIGNED = { user: 'ada', time: at(50) }
const ROUND: Round = {
  ...{ number: 2, edition: 0, digest: 'a', baseDigest: 'a' },
  ...{ roundStart: at(0), selection: '{}', isAppliedOnce: false },
}
const RETRY: Round = { ...ROUND, edition: 1, digest: 'a1' }

const rejection = (second: number, more: object = {}): Rejection => ({
  ...{ id: String(second), digest: 'a', round: 1, time: at(second), cause: '', nodes: [], workloads: [] },
  ...more,
})
const decided = (...rejections: Rejection[]) => ({ rejections, approvals: [] })

test.each<[string, boolean, object, Round]>([
  ['an earlier round', true, {}, ROUND],
  ['another command', false, { digest: 'b' }, ROUND],
  ['an unknown command', true, { digest: undefined }, ROUND],
  ['an earlier edition', true, {}, RETRY],
  ['an earlier edition, which a retry has answered', false, { retriedIn: 1 }, RETRY],
  ['this edition, whose retry no cluster has stored', true, { retriedIn: 1 }, ROUND],
  ['this command, which is lifted', false, { lifted: SIGNED }, ROUND],
  ['this command, whose nodes are only set aside', true, { released: SIGNED }, ROUND],
])('a rejection of %s holds: %s', (_name, holds, more, round) => {
  expect(rejectionOf(decided(rejection(1, more)), round) !== undefined).toBe(holds)
})

test('a cluster that has missed an approval does not bring the rejection back', () => {
  const copies = [decided(rejection(1, { lifted: SIGNED })), decided(rejection(1))]
  for (const all of [copies, copies.toReversed()]) expect(rejectionOf(mergeDecisions(all), ROUND)).toBeUndefined()
})

test.each([
  [9, { digest: 'b' }, true],
  [10, { digest: 'b' }, false],
  [20, { lifted: SIGNED }, true],
])('after %i later rejections with %j, the first one is remembered: %s', (count, more, isKept) => {
  const later = Array.from({ length: count }, (_, index) => rejection(index + 2, more))
  expect(rejectionOf(mergeDecisions([decided(rejection(1), ...later)]), ROUND) !== undefined).toBe(isKept)
})

test.each<[string, boolean, Rejection[]]>([
  ['the newest rejection', true, [rejection(1, { digest: 'b' }), rejection(2)]],
  ['two clusters that have rejected the command', true, [rejection(1), rejection(2)]],
  ['an older rejection', false, [rejection(1), rejection(2, { digest: 'b' })]],
  ['a rejection that cannot be read', false, [rejection(1, { digest: undefined })]],
])('--retry-changed answers %s: %s', (_name, answers, rejections) => {
  const before = decided(...rejections)
  const after = mergeDecisions([before, decisionsOfStart(before, RETRY, true, at(30))])
  expect(rejectionOf(after, RETRY) === undefined).toBe(answers)
})

test.each<[string, boolean, object, Rejection[]]>([
  ['this round', true, {}, []],
  ['this cluster under another name', true, { clusters: [{ context: 'live', id: 'uid' }] }, []],
  ['another cluster', false, { clusters: [{ context: 'eu', id: 'other' }] }, []],
  ['another command', false, { digest: 'b' }, []],
  ['a round with another start', false, { roundStart: at(1) }, []],
  ['a command that was rejected since, although that is lifted', false, {}, [rejection(55, { lifted: SIGNED })]],
  ['a command whose rejection was lifted before', true, { after: ['1'] }, [rejection(1, { lifted: SIGNED })]],
])('an approval for %s counts: %s', (_name, counts, more, rejections) => {
  const prod = { context: 'prod', id: 'uid' }
  const approval = {
    ...SIGNED,
    id: 'x',
    round: 2,
    digest: 'a',
    roundStart: at(0),
    clusters: [prod],
    after: [],
    ...more,
  }
  expect(approvalOf({ rejections, approvals: [approval] }, ROUND, prod) !== undefined).toBe(counts)
})
