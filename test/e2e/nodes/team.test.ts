/** Two people share a run of `kobe node maintain`. Each has a kubeconfig with the shipped roles, and nothing else in common. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { lastTurnOf } from '../../../src/core/maintain/receipts/last-turn.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record/record.ts'
import type { Notification } from '../../../src/core/notifications/transitions.ts'
import { startCuttingProxy } from '../../support/fakes/cutting-proxy.ts'
import { expectEnd, grantRunRoles, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { needs } from '../../support/needs.ts'

let installed: Awaited<ReturnType<typeof installCli>>

const [ALICE, BOB] = ['alice', 'bob'].map((name) => `system:serviceaccount:default:${name}`) as [string, string]
const MAINTAIN = 'maintain --yes --settle-time 0s --soak 1s'
const PATCH = '-- ./patch.sh {node}'
const SECRET_PATH = '/hook/s3cr3t'

async function startTeam(cleanup: AsyncDisposableStack) {
  const world = cleanup.use(await startMaintainWorld(installed.cli, { workers: 4 }))
  const received: Notification[] = []
  const server = createServer(async (request, response) => {
    if (request.url === SECRET_PATH) received.push((await json(request)) as Notification)
    response.writeHead(request.url === SECRET_PATH ? 204 : 500).end()
  })
  cleanup.defer(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await grantRunRoles(world.sim, 'alice', 'bob')
  async function person(name: string) {
    await world.sim.kubectl('create', 'serviceaccount', name)
    const token = (await world.sim.kubectl('create', 'token', name)).trim()
    world.write(`${name}.yaml`, stringify({ ...world.config, users: [{ ...world.config.users[0], user: { token } }] }))
    const variables = { KUBECONFIG: `${name}.yaml`, HOOK: origin + SECRET_PATH, BROKEN: `${origin}/broken` }
    return (line: string, more: Record<string, string> = {}) =>
      world.shell(`kobe node ${line.replace(/^\S+/, '$& --context prod')}`, { ...variables, ...more })
  }
  return { world, received, alice: await person('alice'), bob: await person('bob') }
}

/** Gives Alice a link to the API server that the test can stall. */
async function linkOfAlice(cleanup: AsyncDisposableStack, { world }: Awaited<ReturnType<typeof startTeam>>) {
  const proxy = cleanup.use(await startCuttingProxy(world.host.url))
  world.write('alice.yaml', world.read('alice.yaml').replace(world.host.url, `https://127.0.0.1:${proxy.port}`))
  return proxy
}

describe.runIf(needs('kubectl'))('a team', { timeout: 400_000 }, () => {
  beforeAll(async () => {
    installed = await installCli()
  }, 300_000)
  afterAll(() => installed[Symbol.dispose]())

  test('one starts a run, and the other sees, freezes, unfreezes, cancels and resumes it', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, received, alice, bob } = await startTeam(cleanup)
    for (const node of ['worker-1', 'worker-2']) world.script(node, 'hold')
    const run = alice(`${MAINTAIN} --reason CHG-1042 --notify webhook=env:HOOK ${PATCH}`)
    await run.runsFor('worker-1')
    await expectEnd(bob('status'), 0, 'is alive', `by ${ALICE}`, 'Reason: CHG-1042', 'worker-1')
    await expectEnd(bob('maintain --abort --dry-run'), 11, 'another run is working')

    await expectEnd(bob('freeze --reason "checkout is slow"'), 0, 'pauses after the nodes in progress', 'operator')
    world.release('worker-1')
    await run.reaches('the freeze', () => received.some(({ event }) => event === 'Frozen'))
    await expectEnd(alice('status'), 0, `by ${BOB}: checkout is slow`)
    await expectEnd(alice('unfreeze'), 1, 'still frozen', BOB)
    expect([world.ran(), (await world.node('worker-2')).spec?.unschedulable]).toEqual([['worker-1'], undefined])
    await expectEnd(bob('unfreeze'), 0, 'Runs are not frozen')

    await run.runsFor('worker-2')
    await expectEnd(bob('cancel'), 0, 'ends after the nodes in progress', 'kobe node status --context prod')
    world.release('worker-2')
    const output = await expectEnd(run, 130, `the run was cancelled by ${BOB}`, '2 of 4 nodes done')
    await expectEnd(bob('status'), 0, 'is not running', '2 of 4 nodes done')
    await expectEnd(bob('cancel'), 4, 'no run is working', 'kobe node freeze --context prod')
    const stored = JSON.stringify(await world.client.get(CONFIG_MAPS, RUN_OBJECT))

    const receivers = '--notify webhook=env:HOOK --notify slack=env:BROKEN'
    const resumed = bob(`maintain --yes --resume --skip worker-4 --report report.md ${receivers} ${PATCH}`)
    await expectEnd(resumed, 0, '3 of 4 nodes done. Skipped: worker-4.', 'slack #2 has missed notifications')
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-1', 'worker-2', 'worker-3'], []])
    expect(received.map(({ event }) => event)).toEqual([
      'Started',
      'Frozen',
      'Resumed',
      'Cancelled',
      'Started',
      'Succeeded',
    ])
    const report = world.read('report.md')
    expect(report).toContain(`- Requested by: \`${ALICE} on`)
    expect(report).toMatch(new RegExp(`${ALICE} on .*CHG-1042.*frozen by ${BOB}.*cancelled by ${BOB}.*Cancelled`))
    expect(report).toMatch(new RegExp(`${BOB} on .*--skip worker-4.*Succeeded`))
    expect(output + resumed.output() + report + stored).not.toContain('s3cr3t')

    const status = await expectEnd(alice('status'), 0, 'There is no unfinished run')
    expect(status).toMatch(
      new RegExp(`worker-4 +none[^]*worker-1 .*Succeeded.*${ALICE} +CHG-1042[^]*worker-3 .*${BOB}`),
    )
    const plan = await expectEnd(alice('maintain --dry-run --older-than 1h -o wide'), 0, 'a node, as in maintain-')
    expect(plan.match(/^\d+ +worker-\d/gm)).toEqual([expect.stringContaining('worker-4')])
    const events = (await world.client.list(EVENTS)).items.filter(
      ({ involvedObject }) => involvedObject?.name === 'worker-1',
    )
    expect(events.map(({ message }) => message).join('\n')).toMatch(
      new RegExp(`Run maintain-\\w+ by ${ALICE} \\(CHG-1042\\): worker-1: Cordoning`),
    )
  })

  test('a freeze holds the next runs, and the line that an error prints gets past a failed node', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, received, alice, bob } = await startTeam(cleanup)
    world.script('worker-1', 'exit 3')
    const failed = await expectEnd(alice(`${MAINTAIN} --node worker-1 --node worker-2 ${PATCH}`), 9)
    const line = /^ +(kobe node maintain .*--skip worker-1 .*)$/m.exec(failed)?.[1]

    await expectEnd(bob('freeze --reason incident'), 0, 'No run is working')
    await expectEnd(
      alice(`maintain --yes --resume --notify webhook=env:HOOK ${PATCH}`),
      11,
      `frozen by ${BOB}: incident`,
    )
    expect(received.map(({ event }) => event)).toEqual(['Refused'])
    await expectEnd(alice('status'), 0, 'incident', 'its command exited with 3')
    await expectEnd(alice('unfreeze --all'), 0)

    await expectEnd(world.shell(line ?? 'false'), 0, '1 of 2 nodes done. Skipped: worker-1.', 'worker-1 stays cordoned')
    expect(world.ran()).toEqual(['worker-1', 'worker-2'])
    await expectEnd(bob('freeze'), 0)
    await expectEnd(alice('maintain --abort --yes'), 0)
    await expectEnd(alice(`${MAINTAIN} --scheduled ${PATCH}`), 11, 'runs are frozen')
    await expectEnd(alice(`${MAINTAIN} --notify slack=https://hooks.example/x ${PATCH}`), 2, 'slack=env:SLACK_URL')
  })

  test('a run begins nothing outside of its window, and calls its heartbeat even if no node is due', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, received, alice } = await startTeam(cleanup)
    const inHours = (hours: number): string => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)
    const options =
      '--yes --settle-time 0s --scheduled --node worker-1 --older-than 1h --cluster-name shop --notify heartbeat=env:HOOK'
    const night = (from: number) =>
      alice(`maintain ${options} --window '${inHours(from)}-${inHours(from + 2)} UTC' ${PATCH}`)
    await expectEnd(night(1), 5, 'no window is open', 'the next one opens at')
    expect([world.ran(), received]).toEqual([[], []])
    await expectEnd(night(-1), 0)
    await expectEnd(night(-1), 0)
    const beat = { event: 'Succeeded', cluster: { name: 'shop' } }
    expect([world.ran(), received]).toMatchObject([['worker-1'], [beat, { ...beat, message: 'no node is due' }]])
  })

  test('cancel --wait outlasts a link that stalls for 25 seconds while a command runs', async () => {
    await using cleanup = new AsyncDisposableStack()
    const team = await startTeam(cleanup)
    const { world, alice, bob } = team
    const link = await linkOfAlice(cleanup, team)
    world.script('worker-1', 'hold')
    const run = alice(`${MAINTAIN} --scheduled ${PATCH}`)
    await run.runsFor('worker-1')
    const cancel = bob('cancel --wait')
    await cancel.reaches('the acknowledgement', async () =>
      JSON.stringify(await world.client.get(CONFIG_MAPS, RUN_OBJECT)).includes(`cancelled by ${BOB}`),
    )

    link.hang(true)
    await cancel.says('does not answer')
    await expectEnd(bob('status'), 0, 'does not answer')
    await run.reaches('a silence of 25 seconds', async () => {
      const { spec } = await world.client.get(LEASES, RUN_OBJECT)
      return Date.now() - Date.parse(spec?.renewTime ?? '') >= 25_000
    })
    expect(cancel.child.exitCode, cancel.output()).toBeNull()
    link.hang(false)
    link.cutAll()
    await run.says('connected again')
    expect(cancel.child.exitCode, cancel.output()).toBeNull()

    world.release('worker-1')
    await expectEnd(cancel, 0, 'has ended', 'the next night goes on', 'kobe node freeze --context prod')
    await expectEnd(run, 130, `cancelled by ${BOB}`, 'the next night goes on', 'kobe node freeze --')
    expect(world.ran()).toEqual(['worker-1'])
  })

  test('a run that was cut off finds the cancellation when it returns', async () => {
    await using cleanup = new AsyncDisposableStack()
    const team = await startTeam(cleanup)
    const { world, alice, bob } = team
    const link = await linkOfAlice(cleanup, team)
    world.script('worker-1', 'hold')
    const run = alice(`${MAINTAIN} ${PATCH}`)
    await run.runsFor('worker-1')
    link.hang(true)
    await run.says('the lock cannot be renewed')
    await expectEnd(bob('cancel'), 5, 'does not answer', 'the request stays stored', 'kobe node status --context prod')
    world.release('worker-1')
    link.hang(false)
    link.cutAll()
    await expectEnd(run, 130, `cancelled by ${BOB}`, '1 of 4 nodes done')
    expect(world.ran()).toEqual(['worker-1'])
  })

  test('two freezes by one user stand side by side, and are lifted one by one', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, alice } = await startTeam(cleanup)
    await expectEnd(alice('freeze --reason audit'), 0)
    const second = await expectEnd(alice('freeze --reason incident'), 0, `by ${ALICE}: audit`)
    await expectEnd(alice('unfreeze'), 1, `by ${ALICE}: audit`, `by ${ALICE}: incident`)
    await expectEnd(alice('unfreeze --id unknown'), 1, 'there is no freeze unknown')
    const line = /`kobe node (unfreeze) --context prod( --id \w+)`/.exec(second)?.slice(1).join('') ?? ''
    await expectEnd(alice(line), 1, 'lifted: ', 'still frozen')
    expect(await expectEnd(alice('status'), 0, `by ${ALICE}: audit`)).not.toContain('incident')
    await expectEnd(alice('unfreeze'), 0, 'Runs are not frozen')
    expect(await world.leftovers()).toEqual([])
  })

  test("times are the API server's, and one that is far ahead is no success", async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, alice } = await startTeam(cleanup)
    world.write('clock.cjs', 'const now = Date.now; Date.now = () => now() + 20 * 60_000')
    const ahead = { NODE_OPTIONS: `--require=${join(world.dir, 'clock.cjs')}` }
    await expectEnd(alice(`${MAINTAIN} --node worker-1 --until 10m ${PATCH}`, ahead), 0)
    const turn = lastTurnOf(await world.node('worker-1'))
    expect(Math.abs(Date.now() - Date.parse(turn?.succeededAt ?? ''))).toBeLessThan(120_000)

    const time = new Date(Date.now() + 200 * 86_400_000).toISOString()
    const stored = JSON.stringify({ ...turn, time, succeededAt: time })
    await world.annotate('worker-2', { [Annotation.lastMaintenance]: stored })
    const status = await expectEnd(alice('status', ahead), 0)
    expect(status).toMatch(/worker-2 +none +Succeeded +in the future.*worker-1 +(\dm )?\d+[sm] ago/s)
    expect(status).not.toMatch(/\d\dm/)
    const plan = await expectEnd(alice('maintain --dry-run --older-than 10m -o wide', ahead), 0)
    expect([/^\d+ +worker-1/m.test(plan), /^\d+ +worker-2/m.test(plan)]).toEqual([false, true])
  })
})
