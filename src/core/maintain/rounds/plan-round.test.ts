import { expect, test } from 'vitest'
import { NO_DECISIONS } from './decisions.ts'
import { planRound, type RoundObserved, waitForOthers } from './plan-round.ts'
import type { Round } from './round.ts'

const START = '2027-01-10T03:00:00Z'
const HOUR_MS = 3_600_000
const ROUND: Round = {
  ...{ number: 1, edition: 0, digest: 'a', baseDigest: 'a' },
  ...{ roundStart: START, selection: '{}', isAppliedOnce: false },
}
const MARK = { ...ROUND, startedAt: START, isFinished: true, provenAt: START, bakesFrom: START } as const
const REJECTED = {
  decisions: {
    approvals: [],
    rejections: [{ id: '1', digest: 'a', time: START, cause: '', nodes: [], workloads: [] }],
  },
}
const APPROVAL = { ...ROUND, id: '1', round: 1, user: 'ada', time: START, clusters: [{ context: 'prod' }], after: [] }
const APPROVED = { needsApproval: true, decisions: { rejections: [], approvals: [APPROVAL] } }
const [BRIEF, LASTING] = [false, true].map((hasLasted) => ({ message: 'it is down', hasLasted }))
const BAKING = { now: Date.parse(START) + HOUR_MS - 1 }

type Case = Partial<RoundObserved> & { dev?: object; prod?: object; needsApproval?: boolean }

/** Unless a case says otherwise, dev has passed and prod is due. */
function observedOf({ dev, prod, needsApproval = false, ...more }: Case): RoundObserved {
  const cluster = { now: Date.parse(START) + HOUR_MS, isWorking: false, isDue: true, runs: 0 }
  const wave = { bakeMs: HOUR_MS, maxClusters: 1, requireProof: true }
  return {
    ...{ round: ROUND, decisions: NO_DECISIONS, approveLine: 'approve', usesRoundStart: false },
    waves: [
      { ...wave, contexts: ['dev'] },
      { ...wave, contexts: ['prod'], needsApproval },
    ],
    clusters: [
      { ...cluster, context: 'dev', mark: MARK, problem: null, ...dev },
      { ...cluster, context: 'prod', ...prod },
    ],
    ...more,
  }
}

test.each<[string, string, Case]>([
  ['dev has passed', 'start prod', {}],
  ['dev bakes', 'Bake', { dev: BAKING }],
  ['dev has not been judged', 'Check', { dev: { problem: undefined } }],
  ['dev has trouble', 'Trouble', { dev: { problem: BRIEF } }],
  ['that trouble has lasted', 'no further node gets the change', { dev: { problem: LASTING } }],
  ['dev is silent', 'Silence', { dev: { silence: BRIEF } }],
  ['dev stays silent', 'dev does not answer', { dev: { silence: LASTING } }],
  ['dev is frozen', 'Freeze', { dev: { freeze: 'frozen' } }],
  ['dev has had another command', 'start dev', { dev: { mark: { ...MARK, digest: 'b' } } }],
  ['dev has lost its proof', 'start dev', { dev: { mark: { ...MARK, provenAt: undefined } } }],
  ['it has lost it again', 'the proof in dev is void again', { dev: { isVoidAgain: true } }],
  ['prod is silent before dev has begun', 'start dev', { dev: { mark: undefined }, prod: { silence: LASTING } }],
  ['prod needs an approval', 'Approval', { needsApproval: true }],
  ['prod is approved', 'start prod', APPROVED],
  ['prod is approved while dev bakes', 'Bake', { ...APPROVED, dev: BAKING }],
  ['prod is named without an approval', 'Approval', { needsApproval: true, only: 'prod' }],
  ['the gate is skipped', 'start prod', { needsApproval: true, dev: BAKING, only: 'prod', skipsGate: true }],
  ['the command is rejected', 'the command is rejected', REJECTED],
  ['the gate is skipped for it', 'the command is rejected', { ...REJECTED, only: 'prod', skipsGate: true }],
  ['a node is retried with it', 'start dev', { ...REJECTED, only: 'dev', retries: true }],
  ['both are finished', 'done', { prod: { mark: MARK, problem: null } }],
])('if %s, the plan is: %s', (_name, expected, changes) => {
  const { start, wait, stop, isDone } = planRound(observedOf(changes))
  const starts = start?.map(({ context }) => `start ${context}`).join()
  expect(starts ?? wait?.kind ?? stop?.message ?? (isDone && 'done')).toContain(expected)
})

test.each<[string, boolean, Case]>([
  ['an approval', true, { needsApproval: true }],
  ['a freeze', true, { prod: { freeze: 'frozen' } }],
  ['a silent cluster', true, { prod: { silence: LASTING } }],
  ['a bake time', false, { dev: BAKING, needsApproval: true }],
  ['a repair', false, { dev: { problem: LASTING } }],
  ['a corrected command', false, { ...REJECTED, needsApproval: true }],
])('a round that waits for %s may be ended for its age: %s', (_name, mayEnd, changes) => {
  expect(waitForOthers(observedOf(changes)) !== undefined).toBe(mayEnd)
})
