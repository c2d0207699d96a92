/** The commands that ask before they take workloads down. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { nodesApi, OPERATION, PLAN } from '../../../test/support/fakes/nodes-api.ts'
import { type CliBench, json, startCliBench } from '../../../test/support/harness/cli-bench.ts'

const FORCED = json(200, { ...PLAN, forcesDrainAfter: '5m' })
const ROTATE = 'POST /v1/clusters/demo/rotate'
const CREATE = 'POST /v1/operations'

let bench: CliBench
beforeEach(async () => {
  bench = await startCliBench({
    ...nodesApi(),
    [ROTATE]: json(202, OPERATION),
    [`${ROTATE}/plan`]: json(200, PLAN),
  })
})
afterEach(() => bench[Symbol.asyncDispose]())

async function onTerminal(line: string, answer: string, variables: Record<string, string> = {}) {
  let questions = 0
  const ask = async () => {
    questions += 1
    return answer
  }
  const env = { HOME: bench.dir, KOBE_ENDPOINT: bench.server.url, ...variables }
  const result = await bench.kobeWith({ ask, env }, ...line.split(' '), '--no-wait')
  return { ...result, questions, started: bench.sent(CREATE).length + bench.sent(ROTATE).length }
}

test('a dry run says that its drain would delete pods despite their budgets', async () => {
  bench.answers['POST /v1/clusters/demo/plan'] = FORCED
  const { stderr } = await bench.kobe('node', 'rollout', 'demo', '--restart', '--dry-run')
  expect(stderr).toContain('after 5m of its drain will be deleted')
})

test('without a terminal, a forced drain is announced before it starts', async () => {
  bench.answers['POST /v1/clusters/demo/plan'] = FORCED
  const { stderr } = await bench.kobe('node', 'rollout', 'demo', '--restart', '--no-wait')
  expect(stderr).toMatch(/warning: Pods .* after 5m of its drain will be deleted/s)
})

describe.each([
  'cluster stop demo',
  'node rotate demo --force-drain-after 5m',
  'node rollout demo --restart',
  'cluster upgrade demo --to 1.37.0',
  'cluster scale demo --size 1',
])('%s', (line) => {
  beforeEach(() => {
    for (const plan of ['POST /v1/clusters/demo/plan', `${ROTATE}/plan`]) bench.answers[plan] = FORCED
  })

  test('starts only after a yes', async () => {
    expect(await onTerminal(line, '')).toMatchObject({ code: 10, questions: 1, started: 0 })
    expect(await onTerminal(line, 'y')).toMatchObject({ code: 0, questions: 1, started: 1 })
  })

  test('goes ahead without a question with --yes, in CI, with JSON, and without a terminal', async () => {
    expect(await onTerminal(`${line} --yes`, 'n')).toMatchObject({ questions: 0, started: 1 })
    expect(await onTerminal(line, 'n', { CI: 'true' })).toMatchObject({ questions: 0, started: 2 })
    expect(await onTerminal(`${line} -o json`, 'n')).toMatchObject({ questions: 0, started: 3 })
    expect((await bench.kobe(...line.split(' '), '--no-wait')).code).toBe(0)
  })
})

test.each([
  ['node rotate demo', `${ROTATE}/plan`, ROTATE],
  ['node rollout demo --restart', 'POST /v1/clusters/demo/plan', CREATE],
])('a yes to %s holds only for the plan that was shown', async (line, plan, start) => {
  bench.answers[plan] = json(200, { ...PLAN, forcesDrainAfter: '5m', digest: 'shown' })
  bench.answers[start] = json(409, { error: 'The plan has changed', reason: 'plan_changed' })
  expect(await onTerminal(line, 'y')).toMatchObject({ code: 11, stderr: expect.stringContaining('read its new plan') })
  expect(bench.bodyOf(start)).toMatchObject({ planDigest: 'shown' })
})

test.each([
  ['1', 'lease-aaaaaaaaaaaa', null],
  ['2', 'lease-bbbbbbbbbbbb', 'Pending'],
])('release of row %s of its question holds only for the phase that was shown', async (answer, id, ifPhase) => {
  bench.answers['GET /v1/leases'] = json(200, [
    { id: 'lease-aaaaaaaaaaaa', profile: 'ci', phase: 'Bound' },
    { id: 'lease-bbbbbbbbbbbb', profile: 'ci', phase: 'Pending' },
  ])
  await bench.kobeWith({ ask: async () => answer }, 'release')
  expect(bench.sent(`DELETE /v1/leases/${id}`).map(({ query }) => query.get('if_phase'))).toEqual([ifPhase])
})

test.each(['cluster start demo', 'node rotate demo', 'node rollout demo'])('%s does not ask', async (line) => {
  expect(await onTerminal(line, 'n')).toMatchObject({ code: 0, questions: 0, started: 1 })
})

test('a rotation shows its plan and asks before it replaces control nodes that the user has not named', async () => {
  bench.answers[`${ROTATE}/plan`] = json(200, { ...PLAN, groups: [{ ...PLAN.groups[0], type: 'control' }] })
  expect(await onTerminal('node rotate demo --image v2', 'n')).toMatchObject({
    ...{ code: 10, questions: 1, started: 0 },
    stdout: expect.stringContaining('2 nodes in 1 batch'),
    stderr: expect.stringContaining('2 nodes of the control plane of demo: worker-1, worker-2'),
  })
  for (const more of ['--group workers', '--node worker-1', '--yes'])
    expect(await onTerminal(`node rotate demo --image v2 ${more}`, 'n')).toMatchObject({ code: 0, questions: 0 })
})

test('in CI, a destroy neither asks nor goes ahead', async () => {
  const result = await onTerminal('cluster destroy demo', 'demo', { CI: 'true' })
  expect(result).toMatchObject({ questions: 0, started: 0, stderr: expect.stringContaining('add --yes') })
})

test('a rotation deletes pods only under a name that says so', async () => {
  expect((await bench.kobe('node', 'rotate', 'demo', '--drain-timeout', '5m', '--no-wait')).code).toBe(2)
  await bench.kobe('node', 'rotate', 'demo', '--force-drain-after', '5m', '--no-wait')
  expect(bench.bodyOf(ROTATE)).toMatchObject({ drainTimeout: '5m' })
  const { stdout } = await bench.kobe('node', 'rotate', '--help')
  expect(stdout).toMatch(/Setting a safety rule aside:\n( .*\n)* +--force-drain-after/)
  expect(stdout).not.toContain('--drain-timeout')
})
