/** One file takes a change through three clusters, with the real CLI and the shipped roles. Each line has a home folder of its own. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import {
  expectEnd,
  grantRunRoles,
  installCli,
  type MaintainWorld,
  startMaintainWorld,
} from '../../support/harness/maintain-world.ts'
import { blocksOf, expectPrinted, isCommands } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { NODE } from '../../support/run.ts'

let installed: Awaited<ReturnType<typeof installCli>>

const CONTEXTS = ['dev', 'staging', 'prod'] as const
const WAVES = CONTEXTS.map((name) => ({ contexts: [name], bakeTime: '2s' }))
const OPTIONS = {
  change: 'os-updates',
  command: ['./patch.sh', '{node}', '{context}'],
  olderThan: '30d',
  settleTime: '0s',
  soak: '1s',
}
const LINE = 'maintain --file ops/change.yaml --yes'

/** Notes the call, and then does what the test has scripted for the cluster. */
const PATCH = `#!/bin/sh
hold() { while [ -e patch.sh ] && [ ! -e go ]; do sleep 0.2; done; }
echo "$2/$1" >>ran
if [ -e "$2.sh" ]; then . "./$2.sh"; fi
`

async function startFleet(cleanup: AsyncDisposableStack, more: object = {}) {
  const worlds = {} as Record<(typeof CONTEXTS)[number], MaintainWorld>
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [] as object[],
    users: [] as object[],
    contexts: [] as object[],
  }
  for (const name of CONTEXTS) {
    worlds[name] = cleanup.use(await startMaintainWorld(installed.cli))
    const { sim, config: own } = worlds[name]
    await grantRunRoles(sim, 'alice')
    await sim.kubectl('create', 'serviceaccount', 'alice')
    config.clusters.push({ ...own.clusters[0], name })
    config.users.push({ name, user: { token: (await sim.kubectl('create', 'token', 'alice')).trim() } })
    config.contexts.push({ name, context: { cluster: name, user: name } })
  }
  const { write, read, dir } = worlds.dev
  config.contexts.push({ name: 'dev-again', context: { cluster: 'dev', user: 'dev' } })
  write('fleet.yaml', stringify(config))
  write('ops/patch.sh', PATCH)
  write('ops/change.yaml', stringify({ ...OPTIONS, waves: WAVES, ...more }))
  const shell = (line: string) => worlds.dev.shell(line, { KUBECONFIG: `${dir}/fleet.yaml` })
  const ran = (): string[] => read('ops/ran').split('\n').filter(Boolean)
  return {
    ...{ worlds, write, shell, ran },
    kobe: (line: string) => shell(`kobe node ${line}`),
    ranIn: (context: string): number => ran().filter((one) => one.startsWith(`${context}/`)).length,
    leftovers: async () => (await Promise.all(CONTEXTS.map((name) => worlds[name].leftovers()))).flat(),
  }
}

describe.runIf(needs('kubectl'))('a file with waves', { timeout: 400_000 }, () => {
  beforeAll(async () => {
    installed = await installCli()
  }, 300_000)
  afterAll(() => installed[Symbol.dispose]())

  test('a patch that fails in staging does not reach production, and the same line finishes after the mend', async () => {
    await using cleanup = new AsyncDisposableStack()
    const server = cleanup.use(await startScriptedServer((_request, response) => response.writeHead(202).end()))
    const events = (path: string) => server.requests.flatMap((one) => (one.path === path ? JSON.parse(one.body) : []))
    const { worlds, write, kobe, ran, leftovers } = await startFleet(cleanup, {
      notify: ['webhook=file:hook', 'heartbeat=file:ping'],
    })
    for (const name of ['hook', 'ping']) write(`ops/${name}`, `${server.url}/${name}`)
    write('ops/staging.sh', '[ "$1" != worker-2 ]')
    const output = await expectEnd(kobe(LINE), 9, '[staging] ', 'staging: ', 'Round 1 of os-updates: Failed.')
    expect(output).toMatch(/dev +Finished +3 of 3.*\n.*staging +Failed +1 of 3.*worker-2.*\n.*prod +Waiting +0 of 3/)
    expect([await worlds.prod.leftovers(), await worlds.staging.cordoned(), events('/ping')]).toEqual([
      [],
      ['worker-2'],
      [],
    ])
    expect(events('/hook').at(-1)).toMatchObject({ event: 'Failed', message: expect.stringContaining('prod: Waiting') })
    await expectEnd(kobe(`${LINE} --context prod`), 11, 'staging must finish and prove this command first')
    await expectEnd(kobe('status --file ops/change.yaml --fail-on-overdue'), 13, 'staging: ')
    await expectEnd(
      kobe('status --file ops/change.yaml --older-than 1s --fail-on-overdue'),
      13,
      'is unfinished',
      'prod: worker-1',
    )

    write('ops/staging.sh', '')
    await expectEnd(kobe(LINE), 0, 'Round 1 of os-updates: Succeeded.')
    const all = (name: string) => [1, 2, 3].map((number) => `${name}/worker-${number}`)
    expect(ran()).toEqual([...all('dev'), ...all('staging').toSpliced(1, 0, 'staging/worker-2'), ...all('prod')])
    expect([await leftovers(), events('/ping').length]).toEqual([[], 1])
    await expectEnd(kobe(LINE), 0, 'No node lacks os-updates.')
    const { clusters } = JSON.parse(await expectEnd(kobe('history --file ops/change.yaml -o json'), 0))
    expect(clusters).toMatchObject(CONTEXTS.map((context) => ({ context, runs: [{ verdict: 'Succeeded' }] })))
  })

  test('a check of dev that fails while production works stops production', async () => {
    await using cleanup = new AsyncDisposableStack()
    const waves = [{ contexts: ['dev'] }, { contexts: ['prod'] }]
    const { write, kobe, ranIn, worlds } = await startFleet(cleanup, { waves, healthyIf: ['test ! -e {context}.sick'] })
    write('ops/prod.sh', 'touch dev.sick; hold')
    const run = kobe(LINE)
    await run.says('Waiting: dev is not healthy')
    write('ops/go', '')
    await expectEnd(run, 9, 'no further node gets the change', 'dev is not healthy')
    expect([ranIn('prod'), await worlds.prod.cordoned()]).toEqual([1, []])
  })

  test('a freeze holds, a cancel ends a wait, and an abort gives the round up', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { kobe, ranIn, leftovers } = await startFleet(cleanup)
    await expectEnd(kobe('freeze --context staging --reason holiday'), 0)
    const run = kobe(LINE)
    await run.says('Waiting: staging is frozen')
    await expectEnd(kobe('freeze --file ops/change.yaml --reason incident'), 0, '[prod] Runs are frozen')
    await expectEnd(kobe('unfreeze --file ops/change.yaml'), 0, '[staging] This still holds')
    await expectEnd(kobe('cancel --file ops/change.yaml'), 0)
    await expectEnd(run, 130, 'the round was cancelled')
    await expectEnd(kobe('unfreeze --context staging'), 0)
    await expectEnd(kobe(`${LINE} --context prod --skip-gate`), 0, 'Round 1 of os-updates in prod: Succeeded.')
    await expectEnd(kobe(`${LINE} --abort`), 0, 'Round 1 of os-updates is given up, and its command rejected.')
    await expectEnd(kobe(LINE), 9, 'the command is rejected', 'aborted')
    await expectEnd(kobe(`${LINE} --context staging --skip-gate`), 9, 'the command is rejected')
    expect([CONTEXTS.map(ranIn), await leftovers()]).toEqual([[3, 0, 3], []])
  })

  test('a node that the command kills keeps it from production whatever maxFailed allows, until two approvals', async () => {
    await using cleanup = new AsyncDisposableStack()
    const waves = [{ contexts: ['staging'] }, { contexts: ['prod'], approval: true }]
    const { worlds, write, kobe, shell, ranIn } = await startFleet(cleanup, { waves, maxFailed: 2, nodeTimeout: '20s' })
    write('ops/staging.sh', '[ "$1" != worker-3 ] || hold')
    const first = kobe(LINE)
    await first.reaches('the third command', () => ranIn('staging') === 3)
    await worlds.staging.lose('worker-3')
    write('ops/go', '')
    await expectEnd(first, 9, 'worker-3')
    const approve = 'approve --file ops/change.yaml --yes'
    await expectEnd(kobe(LINE), 9, 'the command is rejected', 'worker-3 stayed down for 20s')
    await expectEnd(kobe('status --file ops/change.yaml --fail-on-overdue'), 13, 'Its command was rejected')
    await expectEnd(kobe(`${approve} --context prod`), 11, 'no wave can be approved while the command is rejected')
    await expectEnd(kobe('approve --file ops/change.yaml'), 2, '--yes')
    await expectEnd(kobe(`${approve} --reason disk`), 0, 'The round will go on without staging/worker-3.')
    const run = kobe(LINE)
    await run.says('prod needs an approval')
    expect(ranIn('prod')).toBe(0)
    const [, printed] = /prod needs an approval: run `(.*)`/.exec(run.output())!
    await expectEnd(shell(`${printed} --yes --reason CHG-4711`), 0, 'The wave of prod is approved.')
    await expectEnd(run, 9, 'worker-3')
    expect(ranIn('prod')).toBe(3)
    const history = await expectEnd(kobe('history --file ops/change.yaml'), 0, 'Rejected', 'Lifted', 'CHG-4711')
    expect(history).toContain('system:serviceaccount:default:alice')
  })

  test.runIf(needs('git-history'))(
    'a round of release 0.10.0 continues, and one that it aborted rejects nothing',
    async () => {
      await using cleanup = new AsyncDisposableStack()
      const release = cleanup.adopt(openBaseline('e455a30f'), (it) => it.remove())
      const waves = [{ contexts: ['dev'], bakeTime: '2s' }, { contexts: ['prod'] }]
      const { kobe, shell, ranIn, write } = await startFleet(cleanup, { waves })
      const released = (line: string) => shell(`${NODE} ${release.root}/bin/kobe.js node ${line}`)
      await expectEnd(released(`${LINE} --context dev`), 0)
      await expectEnd(kobe(LINE), 0, 'Round 1 of os-updates: Succeeded.')
      expect(CONTEXTS.map(ranIn)).toEqual([3, 0, 3])
      write('ops/change.yaml', stringify({ ...OPTIONS, change: 'other', waves }))
      await expectEnd(released(`${LINE} --context dev`), 0)
      await expectEnd(released(`${LINE} --abort`), 0)
      await expectEnd(kobe(LINE), 0, 'Round 2 of other: Succeeded.')
      expect(ranIn('prod')).toBe(6)
    },
  )

  test('a mistake in the file touches no cluster, and the guide works', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { write, shell, kobe, ran } = await startFleet(cleanup, {
      waves: [{ contexts: ['dev'] }, { contexts: ['dev-again'] }],
    })
    await expectEnd(kobe(LINE), 2, 'the contexts dev and dev-again lead to the same cluster')
    expect(ran()).toEqual([])
    const blocks = blocksOf('docs/guides/patch-many-clusters.md')
    const { file = '', lines } = blocks.find((block) => block.file)!
    write(file, `${lines.join('\n').replace(/\d+h/g, '1s')}\nsettleTime: 0s\nsoak: 1s\n`)
    write('service-works.sh', '#!/bin/sh\n')
    const [dryRun, round, approval, ...rest] = blocks.filter(isCommands)
    const follow = async (block = dryRun!, run = shell(block.lines.join('\n'))) =>
      expectPrinted(block, await expectEnd(run, 0))
    await follow()
    const run = shell(round!.lines.join('\n'))
    await run.says('prod needs an approval')
    await follow(approval)
    await follow(round, run)
    for (const block of rest) await follow(block)
  })
})
