import { expect, test } from 'vitest'
import { type AuthorityFacts, isEndingSoon, isRenewalDue, planAuthority } from './plan-certificates.ts'

const DAY = 86_400_000
const ends = (endsAt: number, canServe = true) => ({ current: { endsAt, canServe } })
const announce = (retireAt: number) => ({ kind: 'Announce', retireAt })
const create = (reason: string) => ({ kind: 'Create', reason })
const [SWITCH, RETIRE] = [{ kind: 'Switch' }, { kind: 'Retire' }]
const replacing = { hasSuccessor: true }

test.each<[string, Partial<AuthorityFacts>, object[]]>([
  ['a missing CA is created', {}, [create('Missing')]],
  ['a CA with 91 days left is kept', ends(91 * DAY), []],
  ['a CA with 90 days left gets a successor, and signs to its end', ends(90 * DAY), [announce(90 * DAY)]],
  ['an expired CA is replaced at once', ends(0), [create('Expired')]],
  ['a CA that cannot serve is replaced at once', ends(99 * DAY, false), [create('KeyMissing')]],
  ['the successor waits', { ...ends(DAY), ...replacing, retireAt: DAY }, []],
  ['the successor signs for the last minute', { ...ends(DAY), ...replacing, retireAt: 60_000 }, [SWITCH]],
  ['the successor signs when the old CA cannot', { ...ends(DAY, false), ...replacing }, [SWITCH, RETIRE]],
  ['the successor of an expired CA is used', { ...ends(-DAY), ...replacing, retireAt: DAY }, [SWITCH, RETIRE]],
  ['the old CA stays trusted after the switch', { ...ends(999 * DAY), retireAt: 1 }, []],
  ['the old CA retires on time', { ...ends(999 * DAY), retireAt: 0 }, [RETIRE]],
  ['a request sets the overlap', { ...ends(999 * DAY), requestedOverlapMs: DAY }, [announce(DAY)]],
  ['no overlap outlasts the old CA', { ...ends(DAY), requestedOverlapMs: 9 * DAY }, [announce(DAY)]],
  [
    'a request shortens a replacement in progress',
    { ...ends(9 * DAY), ...replacing, retireAt: 9 * DAY, requestedOverlapMs: 1000 },
    [announce(1000), SWITCH],
  ],
])('%s', (_rule, facts, steps) => {
  expect(planAuthority({ hasSuccessor: false, ...facts }, 0)).toEqual(steps)
})

test('a serving certificate is renewed in its last 30 days, unless a new one would end no later', () => {
  expect(isRenewalDue(31 * DAY, 999 * DAY, 0)).toBe(false)
  expect(isRenewalDue(30 * DAY, 999 * DAY, 0)).toBe(true)
  expect(isRenewalDue(DAY, DAY, 0)).toBe(false)
  expect(isRenewalDue(0, 0, 0)).toBe(true)
})

test('a certificate that its issuer renews with 30 days left causes no warning', () => {
  expect([29, 28].map((days) => isEndingSoon(days * DAY, 0))).toEqual([false, true])
})
