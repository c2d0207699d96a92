/** Checks that the page tells the present state after a repair, a freeze or a silent provider. The tests share one Kobe and run in order. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, SERVICES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { CLUSTER_LEASES, MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { DEMO, MACHINES, PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { lookAt } from '../../support/harness/page-look.ts'
import { type PageStage, startPageStage } from '../../support/harness/page-stage.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

const PATIENT = { timeout: PATIENCE_MS }
const SOLO = { name: 'solo', namespace: 'default' }

describe.runIf(needs('chromium'))('the present state on the web page', () => {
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
  const script = (annotations: object) =>
    stage.client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
  const timeOutAfter = (nodeTimeout: string) =>
    stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { nodeTimeout } }))
  const cli = (line: string) => stage.kobe.cliOk(...line.split(' '))
  const latest = async () => (await stage.api.call('listOperations', {})).operations[0]!
  const reaches = (phase: string) =>
    until(`the last operation is ${phase}`, async () => (await latest()).phase === phase, PATIENCE_MS)

  /** Waits until the node is down with its new settings, and lets its turn time out. */
  async function letFail(): Promise<void> {
    await tab.see(/^Verifying for/)
    await timeOutAfter('1s')
    await reaches('Failed')
    await timeOutAfter('10m')
  }

  test('shows an outage in the first view and in the report for as long as it lasts', async () => {
    const labels = { app: 'solo' }
    const spec = {
      nodeSelector: { 'kubernetes.io/hostname': 'worker-5' },
      containers: [{ name: 'main', image: 'solo' }],
    }
    await stage.client.create(DEPLOYMENTS, {
      metadata: SOLO,
      spec: { replicas: 1, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    })
    await stage.client.create(SERVICES, { metadata: SOLO, spec: { selector: labels, ports: [{ port: 80 }] } })
    await until('solo is Ready', async () => (await stage.client.get(DEPLOYMENTS, SOLO)).status?.readyReplicas)
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: 'worker-5' })
    await tab.go('clusters/demo')
    await cli('node rollout demo --node worker-5 --group workers --offering medium --no-wait')
    await letFail()
    await tab.go('pools')
    await tab.see('A workload of cluster demo is down')
    await tab.see(/^Deployment default\/solo went down during/)
    await look('down-after-the-end')
    const rowOfOutage = async () =>
      (await cli('node report demo')).split('\n').find((row) => /solo.*not over/.test(row))
    const first = await rowOfOutage()
    expect(first).toMatch(/\ds/)
    await expect.poll(rowOfOutage, PATIENT).not.toBe(first)
  })

  test('resumes a rollout whose last node has been repaired, and says what that does', async () => {
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: null })
    const repaired = merge({ metadata: { annotations: { [NODE_ANNOTATIONS.neverReady]: null } } })
    await stage.client.patch(NODES, { name: 'worker-5' }, repaired)
    await until('worker-5 is Ready', async () => hasReadyCondition(await stage.client.get(NODES, { name: 'worker-5' })))
    await tab.go('clusters/demo')
    await tab.press('Resume')
    await inDialog('No node would change')
    await inDialog('worker-5 is put back in use')
    expect(await dialog().textContent()).not.toMatch(/not Ready|accept-damage/)
    await look('resume-after-repair')
    await tab.answer({}, 'Resume')
    await reaches('Succeeded')
    await tab.see('Was down: Deployment default/solo, for')
    expect((await stage.client.get(NODES, { name: 'worker-5' })).spec?.unschedulable).toBeFalsy()
  })

  test('shows the last known state of the nodes, and the cause, while the provider is silent', async () => {
    await script({ [CLOUD_ANNOTATIONS.unavailable]: 'true' })
    await tab.see(/the machines could not be read/i)
    await tab.see('4 nodes: offering small, wanted medium')
    await look('silent-provider')
    await script({ [CLOUD_ANNOTATIONS.unavailable]: null })
    await expect.poll(() => tab.page.getByText(/could not be read/).count(), PATIENT).toBe(0)
    await stage.client.delete(DEPLOYMENTS, SOLO)
    await cli('node rollout demo --group workers --offering large --max-unavailable 3')
  })

  test('goes back to the settings that worked, also after a first attempt was cancelled under a freeze', async () => {
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: 'xlarge' })
    await cli('node rollout demo --group workers --offering xlarge --max-unavailable 1 --no-wait')
    await tab.see(/^Verifying for/)
    await cli('node freeze demo')
    await letFail()
    await tab.press('Go back')
    await inDialog('Return demo to the offering large?')
    await inDialog(/frozen/)
    await look('go-back-frozen')
    await tab.answer({}, 'Go back')
    await tab.see('waits until the cluster is unfrozen')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await reaches('Cancelled')
    await cli('node unfreeze demo')
    await tab.press('Go back')
    await inDialog('Return demo to the offering large?')
    await inDialog(/^1 node in 1 batch/)
    await look('go-back-again')
    await tab.answer({}, 'Go back')
    await reaches('Succeeded')
    await tab.see('large · 20 GB')
    await expect.poll(() => tab.page.locator('.node span').allInnerTexts(), PATIENT).toEqual(Array(8).fill('Ready'))
  })

  test('says that somebody else has ended a lease whose dialog was open', async () => {
    await stage.pool('ci', 1)
    const holder = await stage.user('holder', 'holder')
    const { id } = await holder.api.call('createLease', { body: { pool: 'ci', alias: 'a1' } })
    await using own = await openTab(tab.page.context().browser()!, stage.endpoint)
    await own.logIn(holder.token)
    await own.go('leases')
    await own.press('Release')
    await cli(`release ${id}`)
    await until(
      'it has ended',
      async () => (await stage.client.get(CLUSTER_LEASES, { ...DEMO, name: id })).status?.endedAt,
    )
    await own.see('No active leases')
    await own.answer({}, 'Release')
    await own.see(/^a1 had already ended/)
  })
})
