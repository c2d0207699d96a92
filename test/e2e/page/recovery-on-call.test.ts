/** Uses the web page while the facts change under it, in Chromium. The tests share one Kobe and run in order. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { DEMO, MACHINES, PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { lookAt, lookWithLargeText } from '../../support/harness/page-look.ts'
import { type PageStage, startPageStage } from '../../support/harness/page-stage.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

const PATIENT = { timeout: PATIENCE_MS }

describe.runIf(needs('chromium'))('being on call with the web page', () => {
  const cleanup = new AsyncDisposableStack()
  let stage: PageStage
  let tab: Tab

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
    tab = await openTab(browser, await stage.loginLink())
    await tab.see('No pools that you may use')
    await stage.machinesTake('50ms')
  })
  afterEach(() => expect(tab.problems).toEqual([]))
  afterAll(() => cleanup.disposeAsync())

  const dialog = () => tab.page.getByRole('dialog')
  const inDialog = (text: string | RegExp) => dialog().getByText(text).first().waitFor()
  const look = (name: string) => lookAt(tab, name)
  const merge = (body: object) => ({ type: 'merge', body }) as const
  const operations = async () => (await stage.api.call('listOperations', {})).operations
  async function hasSucceeded(): Promise<void> {
    await until(
      'the last operation has succeeded',
      async () => (await operations())[0]?.phase === 'Succeeded',
      PATIENCE_MS,
    )
    await until('the cluster is free', async () => !(await stage.client.get(MANAGED_CLUSTERS, DEMO)).status?.operation)
  }

  const DOWN = 'Down: Deployment default/api, for'
  const podsOfApi = async () =>
    (await stage.client.list(PODS)).items.filter(({ metadata }) => metadata.labels?.['app'] === 'api')
  const breakApi = async (value: 'true' | null) => {
    const annotations = { [POD_ANNOTATIONS.neverReady]: value }
    for (const { metadata } of await podsOfApi())
      await stage.client.patch(PODS, metadata, merge({ metadata: { annotations } }))
  }
  const status = () => stage.kobe.cliOk('node', 'status', 'demo')
  // The list of events is left out, because it is a dated record of the past.
  const shownText = async () =>
    (
      await tab.page
        .locator('main > *')
        .filter({ hasNot: tab.page.getByRole('heading', { name: 'Events' }) })
        .allTextContents()
    ).join()

  /** Changes one worker, breaks all pods of api, and cancels. */
  async function cancelDuringOutage(): Promise<void> {
    const { spec } = await stage.client.get(MANAGED_CLUSTERS, DEMO)
    await stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { pace: { bakeTime: '1h' } } }))
    const settings = { workers: { offering: 'large' } }
    const selector = { names: (await podsOfApi()).map((pod) => pod.spec?.nodeName ?? '') }
    await stage.api.call('createOperation', {
      body: { cluster: 'demo', type: 'Rollout', settings, selector, maxUnavailable: 1 },
    })
    await until('a node is done', async () => (await operations())[0]?.reason === 'Baking', PATIENCE_MS)
    await tab.go('clusters/demo')
    await tab.see(/^Waiting for \d+s: 1h of bake time/)
    await breakApi('true')
    await tab.see(DOWN)
    await tab.press('Cancel')
    await inDialog('or return to service unchanged')
    await tab.answer({}, 'Cancel the operation')
    await tab.see('or choose Go back')
    await stage.client.patch(
      MANAGED_CLUSTERS,
      DEMO,
      merge({ spec: { pace: { bakeTime: spec.pace.bakeTime ?? null } } }),
    )
  }

  test('says that a workload is down after a cancel and a resume, and then that it is back', async () => {
    await cancelDuringOutage()
    await tab.see(DOWN)
    await tab.see(/^Workload down$/)
    await tab.see('Not recovered yet, which holds the next operation')
    await look('cancelled-while-down')
    expect(await status()).toContain('Down: Deployment default/api')

    await tab.press('Resume')
    await tab.answer({}, 'Resume')
    await tab.see(/^In progress$/)
    await tab.see(DOWN)
    await look('resumed-while-down')
    expect(await status()).toContain('Down: Deployment default/api')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await tab.see('or choose Go back')

    await breakApi(null)
    await tab.see('Was down: Deployment default/api, for')
    const present = /(?<!Was )down: Dep|Workload down|Not recovered|so far|not over/i
    await expect.poll(shownText, PATIENT).not.toMatch(present)
    await look('cancelled-and-back')
    expect(await status()).toContain('Every workload that went down is back')
    expect(await status()).not.toMatch(present)
    await tab.press('Go back')
    await tab.answer({}, 'Go back')
    await hasSucceeded()
  })

  test('goes back while the workload is down, and says until the end that it is', async () => {
    await cancelDuringOutage()
    await tab.press('Go back')
    await inDialog(/^1 node in/)
    await look('go-back-while-down')
    await tab.answer({}, 'Go back')
    await hasSucceeded()
    await tab.see(/^Succeeded$/)
    await tab.see(DOWN)
    await look('gone-back-while-down')
    // The earlier operations neither take on this damage, nor repeat a length that has stopped growing.
    expect(await shownText()).not.toMatch(/Not recovered|so far/)
    expect(await status()).toContain('Down: Deployment default/api')
    await breakApi(null)
    await tab.see('Was down: Deployment default/api, for')
  })

  test('says in the lists that a drain waits, for what, and for how long', async () => {
    const setBudget = (minAvailable: number) =>
      stage.client.patch(DISRUPTION_BUDGETS, { name: 'api', namespace: 'default' }, merge({ spec: { minAvailable } }))
    const node = (await podsOfApi())[0]!.spec!.nodeName!
    await stage.kobe.cliOk('node', 'freeze', 'demo')
    await stage.kobe.cliOk('node', 'rollout', 'demo', '--restart', '--node', node, '--no-wait')
    await setBudget(3)
    await stage.kobe.cliOk('node', 'unfreeze', 'demo')
    for (const view of ['pools', 'clusters']) {
      await tab.go(view)
      await tab.see(view === 'pools' ? 'Node operations' : 'Existing clusters')
      await tab.see(/^Waiting for .*\d+s: .*default\/api/)
      await look(`waiting-${view}`)
    }
    await setBudget(2)
    await hasSucceeded()
    await tab.go('clusters/demo')
    await tab.see('Zone a')
  })

  test('shows an operation that left a node out as no plain success, in any view', async () => {
    const protect = (value: 'true' | null) =>
      stage.client.patch(
        NODES,
        { name: 'worker-2' },
        merge({ metadata: { annotations: { [Annotation.doNotDisrupt]: value } } }),
      )
    await protect('true')
    const selector = { names: ['worker-1', 'worker-2'] }
    const { name } = await stage.api.call('createOperation', {
      body: { cluster: 'demo', type: 'Rollout', restart: {}, selector },
    })
    await hasSucceeded()
    for (const view of [`operations/${name}`, 'clusters', 'clusters/demo']) {
      await tab.go(view)
      await tab.see(view === 'clusters' ? 'Existing clusters' : view === 'clusters/demo' ? 'Zone a' : 'Requested by')
      await tab.see(/^Nodes left out$/)
      await tab.see(/Skipped: worker-2: .*do-not-disrupt/)
      await look(`left-out-${view.split('/')[0]}`)
    }
    await tab.see(/^1 of 2 nodes done, 1 left out$/)
    await tab.see('Next: remove the cause, then choose Resume')
    await protect(null)
    await tab.press('Resume')
    await tab.answer({}, 'Resume')
    await tab.page.locator('.earlier > li', { hasText: name }).getByText('Nodes left out', { exact: true }).waitFor()
    await hasSucceeded()
  })

  test('lifts no freeze that its dialog has not shown', async () => {
    await tab.press('Freeze')
    await inDialog('or return to service unchanged')
    await tab.answer({}, 'Freeze')
    await tab.press('Unfreeze')
    await dialog().getByLabel('Also lift the freezes of others').check()
    const clusters = [{ names: ['*'], verbs: ['view' as const, 'rollout' as const] }]
    const colleague = await stage.user('colleague', 'colleague', { maxConcurrentLeases: 0, clusters })
    await until('the colleague has frozen the cluster', () =>
      colleague.api
        .call('freezeCluster', { params: { name: 'demo' }, body: { reason: 'an incident' } })
        .catch(() => undefined),
    )
    await tab.answer({}, 'Unfreeze')
    await inDialog('No freeze was lifted, because you have not seen this one: an incident.')
    await tab.answer({}, 'Close')
    await tab.see('an incident')
    await tab.press('Unfreeze')
    await inDialog(/requested by local-admin/i)
    await dialog().getByLabel('Also lift the freezes of others').check()
    await tab.answer({}, 'Unfreeze')
    await tab.see('You unfroze demo.')
  })

  test('shows a time in a message as it shows its own times', async () => {
    await stage.kobe.cliOk('node', 'freeze', 'demo', '--reason', 'an incident at 2020-01-15T03:04:05.678Z')
    await tab.see(/is frozen: an incident at 1\d Jan \d\d:\d\d:05 \(by/)
    await look('local-time')
    await stage.kobe.cliOk('node', 'unfreeze', 'demo')
  })

  test('ends the wait of a cancelled operation for a node that does not come back', async () => {
    const annotations = { [CLOUD_ANNOTATIONS.neverReturns]: 'worker-1' }
    await stage.client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
    await stage.kobe.cliOk('node', 'rollout', 'demo', '--restart', '--node', 'worker-1', '--no-wait')
    await until(
      'Kobe waits for the node',
      async () => ['Starting', 'Verifying'].includes((await operations())[0]?.nodes[0]?.step ?? ''),
      PATIENCE_MS,
    )
    await tab.see(/^Verify$/)
    await lookWithLargeText(tab, 'stages')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await tab.press('Stop waiting')
    await look('stop-waiting')
    expect((await operations())[0]?.ended).toBe(false)
    await tab.answer({}, 'Stop waiting')
    await tab.see('a second cancel ended the wait')
    await look('stopped-waiting')
  })

  test('destroys no cluster that a queued lease has got while its dialog was open', async () => {
    await stage.pool('single', 1, { maxClusters: 1 })
    const lease = (alias: string) => stage.api.call('createLease', { body: { pool: 'single', alias } })
    const phaseOf = async (id: string) => (await stage.api.call('getLease', { params: { id } })).phase
    const first = await lease('first')
    await until('the first lease is Bound', async () => (await phaseOf(first.id)) === 'Bound')
    const queued = await lease('queued')
    await tab.go('leases')
    const release = () =>
      tab.page.locator('li, tr', { hasText: 'queued' }).getByRole('button', { name: 'Release' }).click()
    await release()
    await inDialog('The request leaves the queue.')
    await stage.api.call('releaseLease', { params: { id: first.id } })
    await until('the queue has moved', async () => (await phaseOf(queued.id)) === 'Bound', PATIENCE_MS)
    await tab.answer({}, 'Release')
    await inDialog('Nothing was released, because the cluster may be in use by now.')
    expect(await dialog().getByRole('button', { name: 'Release' }).isDisabled()).toBe(true)
    await look('release-refused')
    expect(await phaseOf(queued.id)).toBe('Bound')
    await tab.answer({}, 'Close')
    await release()
    await inDialog('The cluster is destroyed with everything in it.')
    await tab.answer({}, 'Release')
    await tab.see('You released queued.')
  })
})
