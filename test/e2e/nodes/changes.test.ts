/** A team patches every night and applies urgent fixes, with the real CLI, the shipped roles and a receiver of each type. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parseAllDocuments, stringify } from 'yaml'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { expectEnd, grantRunRoles, installCli, startMaintainWorld } from '../../support/harness/maintain-world.ts'
import { blocksOf, expectPrinted, isCommands } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { NODE } from '../../support/run.ts'

let installed: Awaited<ReturnType<typeof installCli>>

const QUICKLY = '--yes --settle-time 0s --soak 1s'
const RECEIVERS = [
  'webhook=env:HOOK',
  'slack=env:SLACK_URL',
  'pagerduty=env:KEY,url=env:PAGER',
  'heartbeat=env:PING_URL',
]
const NOTIFY = RECEIVERS.map((one) => `--notify ${one}`).join(' ')
const NIGHTLY = `maintain ${QUICKLY} --change os-updates --scheduled --older-than 30d --reason CHG-7 ${NOTIFY} -- ./patch.sh {node} s3cr3t`
const FIX = `maintain ${QUICKLY} --change CVE-1 ${NOTIFY} -- ./fix.sh {node}`

async function startCluster(cleanup: AsyncDisposableStack) {
  const world = cleanup.use(await startMaintainWorld(installed.cli))
  const server = cleanup.use(await startScriptedServer((_request, response) => response.writeHead(202).end()))
  await grantRunRoles(world.sim, 'alice')
  await world.sim.kubectl('create', 'serviceaccount', 'alice')
  const token = (await world.sim.kubectl('create', 'token', 'alice')).trim()
  world.write('alice.yaml', stringify({ ...world.config, users: [{ ...world.config.users[0], user: { token } }] }))
  world.write('fix.sh', '#!/bin/sh\n[ ! -e "fix-fails" ]')
  const addresses = ['HOOK', 'SLACK_URL', 'PAGER', 'PING_URL'].map((name) => [name, `${server.url}/${name}`])
  const variables = { KUBECONFIG: 'alice.yaml', KEY: 'k'.repeat(32), ...Object.fromEntries(addresses) }
  const got = (name: string) =>
    server.requests.flatMap(({ path, body }) => (path === `/${name}` ? JSON.parse(body) : []))
  return {
    world,
    got,
    shell: (line: string) => world.shell(line, variables),
    kobe: (line: string) => world.shell(`kobe node ${line.replace(/^\S+/, '$& --context prod')}`, variables),
    /** The summaries of PagerDuty's open alerts. */
    pages(): string[] {
      const last = new Map(got('PAGER').map((event) => [event.dedup_key, event.payload?.summary]))
      return [...last.values()].filter(Boolean)
    },
  }
}

describe.runIf(needs('kubectl'))('named changes', { timeout: 400_000 }, () => {
  beforeAll(async () => {
    installed = await installCli()
  }, 300_000)
  afterAll(() => installed[Symbol.dispose]())

  test('an urgent fix goes ahead of a failed nightly, hides nothing, and an auditor is answered', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, kobe, got, pages } = await startCluster(cleanup)
    world.script('worker-2', 'exit 3')
    const account = '1 of 3 nodes done. Failed: worker-2. Pending: worker-3.'
    await expectEnd(kobe(NIGHTLY), 9, 'the change os-updates recurs', account)
    for (const text of [got('SLACK_URL').at(-1).text, got('HOOK').at(-1).message, ...pages()])
      expect(text).toContain(`${account} Still cordoned: worker-2`)
    await expectEnd(kobe('status'), 0, account, 'Change: os-updates')
    expect([pages().length, got('PING_URL')]).toEqual([1, []])

    await expectEnd(
      kobe(FIX),
      0,
      'Going ahead of',
      '3 of 3 nodes done.',
      'worker-2 stays cordoned: the change os-updates',
    )
    expect(got('SLACK_URL').at(-1).text).toMatch(
      /\(CVE-1\) on cluster prod succeeded: 3 of 3 nodes done. Still cordoned: worker-2/,
    )
    expect(pages()).toEqual([expect.stringContaining('(os-updates, CHG-7) on cluster prod failed')])
    await expectEnd(kobe(FIX.replace('CVE-1', 'cve-1')), 0, 'is applied once')
    const status = (change: string) => kobe(`status --fail-on-overdue --change ${change}`)
    await expectEnd(status('CVE-1'), 0, '3 of 3 nodes have CVE-1')
    await expectEnd(
      status('os-updates'),
      13,
      'its command exited with 3',
      '2 nodes lack os-updates: worker-2, worker-3',
    )
    await expectEnd(status('os-updates --older-than 30d'), 0, 'the node is younger than --older-than')
    await expectEnd(status('os-updates --node worker-9'), 2, 'worker-9 is not selected')

    const resume = NIGHTLY.replace('--scheduled', '$& --resume --assume-done worker-2')
    await expectEnd(kobe(resume), 0, '3 of 3 nodes done. Assumed: worker-2.')
    expect([world.ran(), await world.leftovers(), pages()]).toEqual([['worker-1', 'worker-2', 'worker-3'], [], []])
    expect(got('PING_URL').at(-1)).toMatchObject({ event: 'Succeeded', operation: { change: 'os-updates' } })
    expect(await expectEnd(kobe('status'), 0)).toMatch(/worker-2 .* Assumed .* os-updates/)

    await world.sim.kubectl('delete', 'node', 'worker-1')
    const history = await expectEnd(kobe('history -o json'), 0)
    const outcomes = (...words: string[]) => words.map((outcome, at) => ({ node: `worker-${at + 1}`, outcome }))
    expect(JSON.parse(history).runs).toMatchObject([
      { change: 'CVE-1', verdict: 'Succeeded', nodes: outcomes('Succeeded', 'Succeeded', 'Succeeded') },
      {
        ...{ change: 'os-updates', reason: 'CHG-7', verdict: 'Succeeded', overrides: ['--assume-done worker-2'] },
        ...{ users: ['system:serviceaccount:default:alice'], nodes: outcomes('Succeeded', 'Assumed', 'Succeeded') },
      },
    ])
    expect(history).not.toContain('s3cr3t')
    expect(await expectEnd(kobe('history --node worker-1'), 0, 'complete since')).toMatch(
      /worker-1 +os-updates +Succeeded/,
    )
  })

  test('an unfinished fix blocks the nightly, which says so, and an abort has to name its change', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, kobe, got } = await startCluster(cleanup)
    world.script('worker-1', 'exit 3')
    world.write('fix-fails', '')
    await expectEnd(kobe(NIGHTLY), 9)
    await expectEnd(kobe(FIX), 9, 'Failed: worker-2')
    await expectEnd(kobe(NIGHTLY), 11, 'the change CVE-1 has gone ahead of os-updates')
    expect(got('SLACK_URL').at(-1).text).toContain('has blocked work')
    await expectEnd(kobe('status'), 0, 'Change: CVE-1', 'of os-updates waits for it')
    await expectEnd(kobe('maintain --abort --yes'), 2, 'add --change CVE-1 or --change os-updates')
    await expectEnd(kobe('maintain --abort --yes --change CVE-1'), 0, 'worker-2 stays cordoned')
    world.script('worker-1', '')
    await expectEnd(kobe(NIGHTLY), 0, '3 of 3 nodes done', 'worker-2 stays cordoned: the change CVE-1')
    expect(
      got('HOOK')
        .slice(-2)
        .map(({ event }) => event),
    ).toEqual(['Unblocked', 'Succeeded'])
    expect(await world.cordoned()).toEqual(['worker-2'])
  })

  test.runIf(needs('git-history'))('a schedule of release 0.9.0 goes on under the roles of that release', async () => {
    await using cleanup = new AsyncDisposableStack()
    const release = cleanup.adopt(openBaseline('f25555a2'), (it) => it.remove())
    const { world, kobe, shell } = await startCluster(cleanup)
    const roles = parseAllDocuments(readFileSync(join(release.root, 'deploy/rbac/maintain.yaml'), 'utf8'))
    await world.sim.apply(...roles.map((one) => one.toJS()).filter(({ kind }) => kind.endsWith('Role')))
    const line = `maintain ${QUICKLY} --scheduled --older-than 30d -- ./patch.sh {node}`
    world.script('worker-2', 'exit 3')
    await expectEnd(shell(`${NODE} ${release.root}/bin/kobe.js node ${line}`), 9)
    world.script('worker-2', '')
    await expectEnd(kobe(FIX), 0, '3 of 3 nodes done', 'warning: the history lacks')
    await expectEnd(kobe(line), 0, 'Continuing the run', '3 of 3 nodes done.')
    await expectEnd(kobe(line), 0)
    await expectEnd(kobe('status --change scheduled --fail-on-overdue'), 0, '3 of 3 nodes have scheduled')
    expect([world.ran(), await world.leftovers()]).toEqual([['worker-1', 'worker-2', 'worker-2', 'worker-3'], []])
    await expectEnd(world.shell('kobe node history'), 0, 'no history yet', 'It lacks 2 runs')
  })

  test.runIf(needs('git-history'))('receipts and an unfinished run of release 0.10.0 count as before', async () => {
    await using cleanup = new AsyncDisposableStack()
    const release = cleanup.adopt(openBaseline('e455a30f'), (it) => it.remove())
    const { world, kobe, shell } = await startCluster(cleanup)
    const before = (line: string) => shell(`${NODE} ${release.root}/bin/kobe.js node ${line}`)
    const fix = `maintain ${QUICKLY} --change CVE-1 -- ./patch.sh {node}`
    const nightly = `maintain ${QUICKLY} --change os-updates --scheduled --older-than 30d -- ./patch.sh {node}`
    await expectEnd(before(fix), 0)
    world.write('ran', '')
    world.script('worker-2', 'exit 3')
    await expectEnd(before(nightly), 9)
    world.script('worker-2', '')
    await expectEnd(kobe(nightly), 0, 'Continuing the run', '3 of 3 nodes done.')
    for (const line of [nightly, fix]) await expectEnd(kobe(line), 0, 'Nothing to roll')
    expect(world.ran()).toEqual(['worker-1', 'worker-2', 'worker-2', 'worker-3'])
    await expectEnd(kobe(`${fix} corrected`), 11, 'has changed since CVE-1 was applied', '--retry-changed')
  })

  test('the guide works', async () => {
    await using cleanup = new AsyncDisposableStack()
    const { world, shell } = await startCluster(cleanup)
    const inHours = (hours: number): string => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)
    for (const block of blocksOf('docs/guides/patch-unattended.md').filter(isCommands)) {
      const line = block.lines
        .join('\n')
        .replace('maintain', `$& ${QUICKLY}`)
        .replace('03:00-06:00 Europe/Berlin', `${inHours(-1)}-${inHours(1)} UTC`)
      const output = await expectEnd(shell(line), 0)
      expectPrinted(block, output.replace(world.host.url, 'https://prod.example.com:6443'))
    }
  })
})
