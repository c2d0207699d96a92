/**
 * Takes a managed cluster through a generated sequence of troubles, and compares the page with the CLI in every state.
 * KOBE_TEST_SEED and KOBE_TEST_STEPS choose another sequence.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { DEMO, MACHINES, PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { type PageStage, startPageStage } from '../../support/harness/page-stage.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const SEED = Number(process.env['KOBE_TEST_SEED'] ?? 1)
const STEPS = Number(process.env['KOBE_TEST_STEPS'] ?? 16)
/** A machine with this offering gets power, but its Node never returns. */
const BROKEN = 'xlarge'
const ACTIONS = ['Resume', 'Go back'] as const
const params = { name: 'demo' }

type Action = (typeof ACTIONS)[number]

describe.runIf(needs('chromium'))('the page and the CLI', () => {
  const cleanup = new AsyncDisposableStack()
  let stage: PageStage
  let tab: Tab
  const world = { isSilent: false, isFrozen: false, hasBadNode: false, isBusy: false }
  const seen = new Set<string>()

  const merge = (body: object) => ({ type: 'merge', body }) as const
  const script = (annotations: object) =>
    stage.client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
  const patchSpec = (spec: object) => stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec }))
  const cli = (line: string) => stage.kobe.cli(...line.split(' '))
  const cliOk = (line: string) => stage.kobe.cliOk(...line.split(' '))
  const latest = async () => (await stage.api.call('listOperations', {})).operations.find(({ refused }) => !refused)
  const storedOffering = async () =>
    (await stage.client.get(MANAGED_CLUSTERS, DEMO)).spec.nodeGroups.find(({ name }) => name === 'workers')?.settings
      .offering

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
    tab = await openTab(browser, await stage.loginLink())
    await tab.see('No pools that you may use')
    await tab.go('clusters/demo')
    await stage.machinesTake('50ms')
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: BROKEN })
    await patchSpec({ pace: { bakeTime: null } })
    // Disruption budgets would only slow the drains down.
    for (const budget of (await stage.client.list(DISRUPTION_BUDGETS)).items)
      await stage.client.delete(DISRUPTION_BUDGETS, refOf(budget))
  })
  afterAll(() => cleanup.disposeAsync())

  /** Lets a node that will never return time out at once. A short limit for all nodes would fail them on a busy machine. */
  async function hurryFailure(): Promise<void> {
    const { items } = await stage.client.list(NODES)
    const isLost = items.some(({ metadata }) => metadata.annotations?.[NODE_ANNOTATIONS.neverReady] === 'true')
    const isDoomed = world.isBusy && isLost && (await storedOffering()) === BROKEN
    await patchSpec({ nodeTimeout: isDoomed ? '1s' : '10m' })
  }

  /** Waits until Kobe has noticed the last step, and can do nothing more by itself. */
  const settle = () =>
    until(
      'the cluster is at rest',
      async () => {
        const operation = await latest()
        const { status } = await stage.client.get(MANAGED_CLUSTERS, DEMO)
        const { refused } = await stage.api.call('planRolloutOfSettings', { params, body: {} })
        world.isBusy = operation !== undefined && !operation.ended
        await hurryFailure()
        if (!world.isBusy) return status?.operation === undefined && (refused?.reason === 'NoData') === world.isSilent
        if (world.isSilent) return operation?.reason === 'NoData' || operation?.phase === 'Frozen'
        return world.isFrozen && operation?.phase === 'Frozen' && !operation.progress?.inFlight
      },
      PATIENCE_MS,
    )

  async function offers(action: Action): Promise<boolean> {
    if ((await tab.page.getByRole('button', { name: action, exact: true }).count()) === 0) return false
    await tab.press(action)
    const dialog = tab.page.getByRole('dialog')
    await dialog.locator('.plan, .notice.bad').first().waitFor()
    const confirm = dialog.getByRole('button', { name: action, exact: true })
    const isOffered = (await confirm.count()) > 0 && (await confirm.isEnabled())
    if (action === 'Go back') expect(await dialog.getByRole('heading').first().innerText()).not.toContain(BROKEN)
    await tab.page.keyboard.press('Escape')
    return isOffered
  }

  /** The CLI has no command of its own for going back. It prints the one in the operation's remedy. */
  async function commandOf(action: Action): Promise<string | undefined> {
    if (action === 'Resume') return 'node rollout demo --resume'
    return /`kobe (node rollout demo [^`]*--offering [^`]*)`/.exec((await latest())?.remedy ?? '')?.[1]
  }

  /** Returns true if the CLI accepts the action. An action that the page offers is only run if the walk has chosen it. */
  async function accepts(action: Action, runs: boolean): Promise<boolean> {
    const command = await commandOf(action)
    if (command === undefined) return false
    // A dry run has no plan to show while the provider is silent, although the rollout would be accepted and wait.
    if (!runs && world.isSilent) return true
    const { code, stderr } = await cli(`${command} ${runs ? '--no-wait' : '--dry-run'}`)
    say(`  kobe ${command}: ${code} ${stderr}`)
    return code === 0
  }

  async function compare(action: Action, isChosen = false): Promise<void> {
    const isOffered = await offers(action)
    const isAccepted = await accepts(action, isChosen || !isOffered)
    expect({ action, isOffered }).toEqual({ action, isOffered: isAccepted })
    seen.add(`${action}: ${isOffered}`)
    if (action === 'Go back' && isChosen && isAccepted) expect(await storedOffering()).not.toBe(BROKEN)
  }

  const roll = (offering: string) => cli(`node rollout demo --group workers --offering ${offering} --no-wait`)
  async function freeze(isFrozen: boolean): Promise<void> {
    await cliOk(`node ${isFrozen ? 'freeze' : 'unfreeze'} demo`)
    world.isFrozen = isFrozen
  }
  async function silence(isSilent: boolean): Promise<void> {
    await script({ [CLOUD_ANNOTATIONS.unavailable]: isSilent ? 'true' : null })
    world.isSilent = isSilent
  }
  async function spoil(hasBadNode: boolean): Promise<void> {
    await script({ [CLOUD_ANNOTATIONS.refuseStart]: hasBadNode ? 'worker-3' : null })
    world.hasBadNode = hasBadNode
  }
  async function cancel(): Promise<void> {
    await cliOk('node cancel demo')
    await until('the operation has ended', async () => (await latest())?.ended, PATIENCE_MS)
  }
  async function rollIntoFreeze(offering: string): Promise<void> {
    await roll(offering)
    await until('a node has its turn', async () => {
      const operation = await latest()
      return operation?.ended || operation?.progress?.inFlight
    })
    await freeze(true)
  }

  const isFree = () => !world.isBusy && !world.isSilent
  const isOpen = () => isFree() && !world.isFrozen
  const MOVES = {
    'roll to medium': [isFree, () => roll('medium')],
    'roll to large': [isFree, () => roll('large')],
    'roll to a broken offering': [isFree, () => roll(BROKEN)],
    'freeze during a good rollout': [isOpen, () => rollIntoFreeze('small')],
    'freeze during a bad rollout': [isOpen, () => rollIntoFreeze(BROKEN)],
    'spoil a node': [() => !world.hasBadNode, () => spoil(true)],
    'repair the node': [() => world.hasBadNode, () => spoil(false)],
    freeze: [() => !world.isFrozen, () => freeze(true)],
    unfreeze: [() => world.isFrozen, () => freeze(false)],
    'silence the provider': [() => !world.isSilent, () => silence(true)],
    'let the provider answer': [() => world.isSilent, () => silence(false)],
    cancel: [() => world.isBusy && !world.isSilent, cancel],
    resume: [() => !world.isBusy, () => compare('Resume', true)],
    'go back': [() => !world.isBusy, () => compare('Go back', true)],
  } as const

  async function take(move: keyof typeof MOVES): Promise<void> {
    await MOVES[move][1]()
    await settle()
    const { phase, reason } = (await latest()) ?? {}
    say(`${move}: ${phase} ${reason}, ${await storedOffering()}, ${JSON.stringify(world)}`)
    await tab.page.reload()
    await tab.see('Zone a')
    for (const action of ACTIONS) await compare(action)
    expect(tab.problems).toEqual([])
  }

  test('agree after a failure under a freeze, and while the provider is silent', async () => {
    const moves = ['freeze during a bad rollout', 'go back', 'cancel', 'unfreeze', 'silence the provider'] as const
    for (const move of [...moves, 'go back', 'let the provider answer', 'go back'] as const) await take(move)
    expect([...seen].sort()).toEqual(['Go back: false', 'Go back: true', 'Resume: false', 'Resume: true'])
  })

  test(`agree in each of ${STEPS} states of the sequence ${SEED}`, { timeout: STEPS * 30_000 }, async () => {
    const random = seededRandom(SEED)
    for (let step = 0; step < STEPS; step++) {
      const possible = (Object.keys(MOVES) as (keyof typeof MOVES)[]).filter((move) => MOVES[move][0]())
      await take(possible[Math.floor(random() * possible.length)]!)
    }
  })
})
