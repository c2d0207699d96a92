/** How command lines end, in the situations that the generated nights do not reach. They run through the CLI, on the virtual clock. */

import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { splitWords } from '../../../src/base/split-words.ts'
import { HAND_OVER_TAINT } from '../../../src/core/maintain/end/hand-over.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { clusterId } from '../../../src/runs/publish.ts'
import { podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import {
  type Desk,
  deskFor,
  errorOf,
  eventOf,
  NOTIFY,
  printedLine,
  runLine,
} from '../../support/harness/virtual-cli.ts'
import { inFleet } from '../../support/harness/virtual-round.ts'
import type { VirtualRun } from '../../support/harness/virtual-run.ts'

const FAST = '--soak 2s --settle-time 0s --node-timeout 2m --yes -o json'
const TELL = NOTIFY.map((one) => `--notify ${one}`).join(' ')
const NIGHT = `kobe node maintain --context dev --change os --scheduled --older-than 30d ${FAST} ${TELL}`
const ROUND = `kobe node maintain --file change.yaml ${FAST}`
const PATCH = '-- sh patch.sh {node}'

function linesAt(desk: Desk) {
  return async (text: string | readonly string[], run: VirtualRun = {}, env = {}) => {
    const ran: string[] = []
    const sent: Record<string, Stored[]> = { webhook: [], heartbeat: [], slack: [], pagerduty: [] }
    const runIn = (context: string): VirtualRun => ({
      ...run,
      post: (name, body) => sent[name]!.push(body) && 200,
      command: async (node, call) => ran.push(`${context}/${node}`) && ((await run.command?.(node, call)) ?? 0),
    })
    const line = await runLine(desk, typeof text === 'string' ? splitWords(text)! : text, runIn, env)
    const events = sent['webhook']!.map(({ event }) => event)
    const pages = sent['pagerduty']!.map((one) => `${one.event_action} ${one.dedup_key}`)
    return { ...line, line, ran, sent, events, pages, result: eventOf(line, 'result'), error: errorOf(line) }
  }
}

const atDesk = (contexts: readonly string[], act: (run: ReturnType<typeof linesAt>, desk: Desk) => Promise<void>) =>
  inFleet(Object.fromEntries(contexts.map((name) => [name, { workers: 3, replicas: 6 }])), async (fleet) => {
    using desk = deskFor(fleet)
    const waves = contexts.map((name) => ({ contexts: [name] }))
    desk.write('patch.sh', 'first')
    desk.write(
      'change.yaml',
      JSON.stringify({ change: 'os', command: ['sh', 'patch.sh', '{node}'], notify: NOTIFY, waves }),
    )
    await act(linesAt(desk), desk)
  })

const apiOf = ({ worlds }: Desk) => worlds.get('dev')!.api
const taintedIn = (desk: Desk): string[] =>
  apiOf(desk)
    .all(NODES)
    .flatMap(({ metadata, spec }) =>
      spec.taints?.some(({ key }: Stored) => key === HAND_OVER_TAINT) ? metadata.name : [],
    )
const breaks = (desk: Desk, isBad: boolean): VirtualRun => ({
  command: async (name) =>
    apiOf(desk).patch(
      NODES,
      { name },
      { metadata: { annotations: { [NODE_ANNOTATIONS.noImage]: isBad ? 'true' : null } } },
    ) && 0,
})

/** Kills the process while the command runs on its second node. */
function killsSecond({ clock }: Desk): VirtualRun {
  let calls = 0
  return { command: async () => (++calls === 2 ? clock.after(10_000).then(() => 0) : 0), diesWhen: () => calls === 2 }
}

async function nextNight({ clock }: Desk): Promise<void> {
  await clock.skip(DAY_MS)
  await clock.advance(10_000)
}

describe("Kobe's own node", () => {
  const POD = { KOBE_HAND_OVER: 'true' }
  const inPod = (run: ReturnType<typeof linesAt>, runsOn: string, more = '') =>
    run(`${NIGHT} ${more} ${PATCH}`, { runsOn }, POD)

  test('is handed to the next pod, which finishes the same run and sends the only verdict', () =>
    atDesk(['dev'], async (run, desk) => {
      const first = await inPod(run, 'worker-1')
      expect([first.exitCode, first.events, first.sent['heartbeat'], taintedIn(desk)]).toEqual([
        15,
        ['Started'],
        [],
        ['worker-1'],
      ])
      const { exitCode, ran, events, result, sent } = await inPod(run, 'worker-2')
      expect([exitCode, ran, events, result.done.length]).toEqual([0, ['dev/worker-1'], ['Started', 'Succeeded'], 3])
      expect([sent['heartbeat']!.length, taintedIn(desk)]).toEqual([1, []])
    }))

  test('is handed over once in a night, also if it is the only due node', () =>
    atDesk(['dev'], async (run, desk) => {
      await inPod(run, 'worker-1')
      const second = await inPod(run, 'worker-1')
      expect([second.exitCode, second.events.at(-1), taintedIn(desk)]).toEqual([0, 'Unfinished', []])
      await nextNight(desk)
      expect(await inPod(run, 'worker-1')).toMatchObject({ exitCode: 15, events: [] })
      expect(await inPod(run, 'worker-3')).toMatchObject({ exitCode: 0, ran: ['dev/worker-1'] })
    }))

  test('is only named near the end of the time, and without the variable', () =>
    atDesk(['dev'], async (run, desk) => {
      expect(await inPod(run, 'worker-1', '--until 9m')).toMatchObject({
        exitCode: 0,
        events: ['Started', 'Unfinished'],
      })
      expect(await run(`${NIGHT} ${PATCH}`, { runsOn: 'worker-1' })).toMatchObject({ exitCode: 0, events: ['Blocked'] })
      expect(taintedIn(desk)).toEqual([])
    }))
})

describe('after a process was killed during a command', () => {
  test('the first printed line finishes the node, and the history has each part once', () =>
    atDesk(['dev'], async (run, desk) => {
      await run(`${NIGHT} ${PATCH}`, killsSecond(desk))
      const refused = await run(`${NIGHT} ${PATCH}`)
      expect([refused.exitCode, refused.result.verdict]).toEqual([11, 'Refused'])
      expect(await run(printedLine(refused.line)!)).toMatchObject({
        exitCode: 0,
        ran: ['dev/worker-2', 'dev/worker-3'],
      })
      const { runs } = JSON.parse((await run('kobe node history --context dev -o json')).stdout)
      expect(runs).toMatchObject([
        { change: 'os', verdict: 'Succeeded', earlier: [{ verdict: 'Killed', nodes: [{ outcome: 'Unknown' }] }] },
      ])
    }))

  test('the second line succeeds, but no night says that all is well while the node stays cordoned', () =>
    atDesk(['dev'], async (run, desk) => {
      await run(`${NIGHT} ${PATCH}`, killsSecond(desk))
      const { error } = await run(`${NIGHT} ${PATCH}`)
      for (const _night of [1, 2]) {
        const { exitCode, pages, sent } = await run(error.otherwise.run)
        expect([exitCode, pages, sent['heartbeat']]).toEqual([0, [], []])
        expect(sent['slack']!.at(-1).text).toContain('Still cordoned: worker-2')
      }
    }))

  test('a schedule runs the command there again after twice its timeout, and a change that is applied once does not', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      const once = `kobe node maintain --context prod --change fix ${FAST} ${PATCH}`
      const night = `${NIGHT} --max-failed 2 --max-unavailable 2 --command-timeout 1h ${PATCH}`
      for (const line of [night, once]) await run(line, killsSecond(desk))
      await desk.clock.skip(110 * 60_000)
      expect((await run(night)).exitCode).toBe(11)
      await nextNight(desk)
      const { exitCode, ran } = await run(night)
      expect([exitCode, ran[0], (await run(once)).exitCode]).toEqual([0, 'dev/worker-2', 11])
    }))
})

describe('after a command has broken a node', () => {
  test.for(['', '--abort'])('a schedule gives only a corrected one to that node, first %s', (abort) =>
    atDesk(['dev'], async (run, desk) => {
      expect((await run(`${NIGHT} ${PATCH}`, breaks(desk, true))).result.suspects).toEqual(['worker-1'])
      if (abort)
        expect((await run(`kobe node maintain --context dev --yes --abort ${TELL}`)).events).toEqual(['Cancelled'])
      expect(await run(`${NIGHT} ${PATCH}`)).toMatchObject({ exitCode: 11, ran: [] })
      desk.write('patch.sh', 'still bad')
      expect(await run(`${NIGHT} ${PATCH}`, breaks(desk, true))).toMatchObject({ exitCode: 9, ran: ['dev/worker-1'] })
      desk.write('patch.sh', 'corrected')
      const { exitCode, ran } = await run(`${NIGHT} ${PATCH}`, breaks(desk, false))
      expect([exitCode, ran[0], ran.length]).toEqual([0, 'dev/worker-1', 3])
    }),
  )

  test('the printed line keeps the window, and names a report that does not exist', () =>
    atDesk(['dev'], async (run, desk) => {
      const line = `kobe node maintain --context dev ${FAST} --report r.md --window '00:00-24:00 UTC' ${PATCH}`
      const printed = printedLine((await run(line, breaks(desk, true))).line)!
      expect(printed).toEqual(expect.arrayContaining(['00:00-24:00 UTC', 'r-2.md']))
      expect((await run(printed, breaks(desk, false))).exitCode).toBe(0)
      expect([desk.read('r.md'), desk.read('r-2.md')]).toEqual(
        ['Failed', 'Succeeded'].map((word) => expect.stringContaining(`Result: ${word}`)),
      )
    }))
})

test('a node that a resume leaves with the earlier command has no last success in either status', () =>
  atDesk(['dev'], async (run) => {
    const line = `kobe node maintain --context dev ${FAST}`
    await run(`${line} ${PATCH}`, { command: async (node) => Number(node === 'worker-2') })
    await run(`${line} --resume ${PATCH} corrected`)
    for (const more of ['', '--change manual']) {
      const [first] = JSON.parse((await run(`kobe node status --context dev ${more} -o json`)).stdout).nodes
      expect([first.name, first.outcome, first.succeededAt]).toEqual(['worker-1', 'Outdated', undefined])
    }
  }))

test('a night that cannot reach its cluster replaces the report and pages, and the next sound one resolves that alert', () =>
  atDesk(['dev'], async (run, desk) => {
    const night = `${NIGHT} --report r.json ${PATCH}`
    await run(night)
    desk.silent.add('dev')
    const { exitCode, result, pages } = await run(night)
    expect([exitCode, result.reason, JSON.parse(desk.read('r.json')!).verdict]).toEqual([6, 'NoData', 'Failed'])
    desk.silent.clear()
    expect((await run(night)).pages).toContain(pages[0]!.replace('trigger', 'resolve'))
  }))

test('a node that always has a new Job is unfinished at first, and blocked once it has waited for the timeout', () =>
  atDesk(['dev'], async (run, desk) => {
    const api = apiOf(desk)
    const { spec } = podsOfApp(api, 'web').find((pod) => pod.spec.nodeName === 'worker-3')!
    const verdicts: unknown[] = []
    for (const night of [1, 2, 3]) {
      const metadata = {
        namespace: 'default',
        name: `job-${night}`,
        labels: { 'kobe.kunobi.ninja/drain': 'wait-completed' },
      }
      api.create(PODS, { metadata, spec })
      await desk.clock.advance(10_000)
      const { result, sent } = await run(`${NIGHT} --until 4m --job-timeout 30h --force ${PATCH}`)
      verdicts.push([result.verdict, result.reason, sent['heartbeat']!.length])
      api.delete(PODS, metadata, { gracePeriodSeconds: 0 })
      await nextNight(desk)
    }
    const waiting = ['Unfinished', 'WaitingForJobs', 1]
    expect(verdicts).toEqual([waiting, waiting, ['Blocked', 'WaitingForJobs', 0]])
  }))

describe('a round', () => {
  test('on four clusters is one message in Slack, and a webhook gets the events of each run', () =>
    atDesk(['dev', 'test', 'staging', 'prod'], async (run) => {
      const { exitCode, sent, events } = await run(ROUND)
      expect([exitCode, sent['slack']!.length, events.length, sent['heartbeat']!.length]).toEqual([0, 1, 9, 1])
    }))

  test('opens one alert under the ID of its first cluster, and also resolves those of release 0.10.0', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      const ids = await Promise.all(
        [...desk.worlds.values()].map(({ api }) => clusterId({ client: api.client() as Stored })),
      )
      let calls = 0
      const failed = await run(ROUND, { command: async () => Number(++calls === 4) })
      expect(failed.pages).toEqual([`trigger kobe/waves-${ids[0]}/change/os`])
      expect(failed.sent['slack']!.map(({ text }) => text)).toEqual([
        expect.stringContaining('in prod has stopped it. worker-1: its command exited with 1'),
      ])
      expect([failed.error.run, failed.error.otherwise.run]).toEqual([
        expect.not.stringContaining('--context'),
        expect.stringContaining('--context prod'),
      ])
      const former = [`waves-${ids[0]}`, `waves-${hash('sha256', 'dev').slice(0, 16)}`, ...ids]
      expect((await run(failed.error.run)).pages).toEqual(
        expect.arrayContaining(former.map((id) => `resolve kobe/${id}/change/os`)),
      )
    }))

  test('whose objects were deleted is mended by the printed line, and then by the same line', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      await run(ROUND, killsSecond(desk))
      for (const type of [CONFIG_MAPS, LEASES])
        for (const { metadata } of apiOf(desk).all(type))
          if (metadata.name.startsWith('kobe-maintain')) apiOf(desk).delete(type, metadata)
      const printed = printedLine((await run(ROUND)).line)!
      expect([printed.includes('--abort'), (await run(printed)).exitCode]).toEqual([true, 0])
      const { exitCode, ran, sent } = await run(ROUND)
      expect([exitCode, ran[0], ran.at(-1), sent['heartbeat']!.length]).toEqual([0, 'dev/worker-2', 'prod/worker-3', 1])
    }))

  test('that is renamed after a suspect node prints a line that repairs it', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      await run(`${ROUND} --scheduled`, breaks(desk, true))
      const renamed = `${ROUND} --scheduled --change other`
      const { error } = await run(renamed)
      expect([error.run, (await run(error.otherwise.run, breaks(desk, true))).exitCode]).toEqual([undefined, 9])
      desk.write('patch.sh', 'corrected')
      const { ran } = await run((await run(renamed)).error.run, breaks(desk, false))
      expect(ran.slice(0, 2).toSorted()).toEqual(['dev/worker-1', 'dev/worker-2'])
    }))

  test('fails its dry run if a cluster does not answer, and still plans the others', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      desk.silent.add('prod')
      const { exitCode, error, stdout, sent } = await run(`${ROUND} --dry-run`)
      expect([exitCode, error.why]).toEqual([6, expect.stringContaining('could not check prod')])
      expect(stdout).toMatch(/"context": ?"dev".*worker-1.*"context": ?"prod".*"unreachable"/s)
      expect(Object.values(sent).flat()).toEqual([])
    }))

  test('warns in its plan of the data that a cluster will lose', () =>
    atDesk(['dev', 'prod'], async (run, desk) => {
      const api = apiOf(desk)
      for (const { metadata } of api.all(PODS))
        await api.patch(PODS, metadata, { spec: { volumes: [{ name: 'cache', emptyDir: {} }] } })
      const { stdout } = await run('kobe node maintain --file change.yaml --dry-run')
      expect(stdout).toContain('[dev] these pods will lose their emptyDir data')
      expect(stdout).not.toContain('[prod] these pods')
    }))

  test('that is renamed names the unfinished one', () =>
    atDesk(['dev', 'prod'], async (run) => {
      await run(ROUND, { command: async () => 1 })
      expect((await run(`${ROUND} --change other --dry-run`)).stderr).toContain('--abort --change os')
    }))
})

test('a command that fails the service check after each node is rejected, although somebody repairs the service each time', () =>
  atDesk(['dev', 'prod'], async (run) => {
    const nights = []
    for (const _night of [1, 2, 3, 4, 5]) {
      let isBroken = false
      async function command(): Promise<number> {
        isBroken = true
        return 0
      }
      nights.push(await run(`${ROUND} --healthy-if true`, { command, answer: async () => Number(isBroken) }))
    }
    expect(nights.flatMap(({ ran }) => ran).filter((node) => node.startsWith('prod'))).toEqual([])
    expect(nights.at(-1)?.error).toMatchObject({
      error: expect.stringContaining('is rejected'),
      why: expect.stringContaining('service check'),
    })
  }))
