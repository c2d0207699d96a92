/** Two people share a run of `kobe node maintain`. Each has a kubeconfig with the shipped roles, and nothing else in common. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { RUN_OBJECT } from '../../../src/core/maintain/record.ts'
import type { Notification } from '../../../src/core/notifications/transitions.ts'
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
    return (line: string) => world.shell(`kobe node ${line.replace(/^\S+/, '$& --context prod')}`, variables)
  }
  return { world, received, alice: await person('alice'), bob: await person('bob') }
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
    await expectEnd(bob('cancel'), 0, 'ends after the nodes in progress')
    world.release('worker-2')
    const output = await expectEnd(run, 130, `the run was cancelled by ${BOB}`, '2 of 4 nodes done')
    await expectEnd(bob('status'), 0, 'is not running', '2 of 4 nodes done')
    await expectEnd(bob('cancel'), 4, 'no run is working')
    const stored = JSON.stringify(await world.client.get(CONFIG_MAPS, RUN_OBJECT))

    const receivers = '--notify webhook=env:HOOK --notify slack=env:BROKEN'
    const resumed = bob(`maintain --yes --resume --skip worker-4 --report report.md ${receivers} ${PATCH}`)
    await expectEnd(resumed, 0, '3 of 4 nodes done. Set aside: worker-4.', 'slack #2 has missed notifications')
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

    await expectEnd(
      world.shell(line ?? 'false'),
      0,
      '1 of 2 nodes done. Set aside: worker-1.',
      'worker-1 stays cordoned',
    )
    expect(world.ran()).toEqual(['worker-1', 'worker-2'])
    await expectEnd(bob('freeze'), 0)
    await expectEnd(alice('maintain --abort --yes'), 0)
    await expectEnd(alice(`${MAINTAIN} --scheduled ${PATCH}`), 11, 'runs are frozen')
    await expectEnd(alice(`${MAINTAIN} --notify slack=https://hooks.example/x ${PATCH}`), 2, 'slack=env:SLACK_URL')
  })
})
