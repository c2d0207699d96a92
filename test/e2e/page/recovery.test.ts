/** Recovers from a failed rollout and a failed pool upgrade with clicks alone, in Chromium. The tests share one Kobe and run in order. */

import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { CONFIG_MAPS, SERVICES } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { CLUSTER_LEASES, MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { restOfRollout } from '../../../src/client/resume-rollout.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { DEMO, MACHINES, PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { lookAt } from '../../support/harness/page-look.ts'
import { type PageStage, startPageStage } from '../../support/harness/page-stage.ts'
import { needs } from '../../support/needs.ts'
import { ROOT, until } from '../../support/run.ts'

const PATIENT = { timeout: PATIENCE_MS }
const TYPO = { name: 'typo', manifest: '{apiVersion: v1, kind: Typo, metadata: {name: a}}' }
const params = { name: 'ci' }
const SOLO = { name: 'solo', namespace: 'default' }
const SOLO_LABELS = { app: 'solo' }

describe.runIf(needs('chromium'))('recovery on the web page', () => {
  const cleanup = new AsyncDisposableStack()
  let stage: PageStage
  let tab: Tab
  let viewer: Awaited<ReturnType<PageStage['user']>>
  let viewerTab: Tab

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
    tab = await openTab(browser, await stage.loginLink())
    const clusters = [{ names: ['*'], verbs: ['view' as const] }]
    viewer = await stage.user('viewer', 'viewer', { maxConcurrentLeases: 0, clusters, upgrades: ['resume'] })
    viewerTab = await openTab(browser, stage.endpoint)
    await viewerTab.logIn(viewer.token)
    await Promise.all([tab, viewerTab].map((one) => one.see('No pools that you may use')))
  })
  afterEach(() => expect([...tab.problems, ...viewerTab.problems]).toEqual([]))
  afterAll(() => cleanup.disposeAsync())

  const dialog = () => tab.page.getByRole('dialog')
  const inDialog = (text: string | RegExp) => dialog().getByText(text).first().waitFor()
  const buttonsOf = ({ page }: Tab) =>
    page
      .getByRole('main')
      .getByRole('button', { name: /^(?!Show more)/ })
      .allInnerTexts()
  const operations = async () =>
    (await stage.api.call('listOperations', {})).operations.filter(({ refused }) => !refused)
  const pool = () => stage.api.call('getPool', { params })
  const completes = (revision: number) =>
    until(`revision ${revision} is complete`, async () => {
      const status = await stage.api.call('getPoolStatus', { params })
      return status.revision === revision && status.state === 'Complete'
    })
  const merge = (body: object) => ({ type: 'merge', body }) as const
  const script = (annotations: object) =>
    stage.client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
  const refuseStart = (names: string | null) => script({ [CLOUD_ANNOTATIONS.refuseStart]: names })
  const timesShown = async (text: string) =>
    (await tab.page.locator('.notice').allTextContents()).join().split(text).length - 1
  const look = (name: string) => lookAt(tab, name)
  const hasSucceeded = () =>
    until('the last operation has succeeded', async () => (await operations())[0]?.phase === 'Succeeded', PATIENCE_MS)

  test('keeps the progress of a failed rollout, with its node in red and the remedy of the server', async () => {
    await stage.machinesTake('50ms')
    await refuseStart('worker-2')
    const request = { restart: {}, groups: ['workers'], maxUnavailable: 1 }
    await stage.api.call('createOperation', { body: { cluster: 'demo', type: 'Rollout', ...request } })
    await tab.go('clusters/demo')
    await tab.see(/^[1-4] of 5 nodes done, 1 failed$/)
    await expect.poll(() => tab.page.locator('.node.bad strong').allInnerTexts(), PATIENT).toEqual(['worker-2'])
    const { remedy } = await until('the rollout has ended', async () => (await operations()).find(({ ended }) => ended))
    await tab.see(remedy!.replace('run `kobe node rollout demo --resume`', 'choose Resume'))
    expect(await tab.page.locator('.notice.bad code').allInnerTexts()).toEqual([])
    expect(await tab.page.getByRole('main').textContent()).not.toContain('--restart-id')
    await stage.kobe.cli('node', 'rollout', 'demo', '--restart', '--node', 'worker-9')
    await tab.see(/^Refused$/)
    await look('failed-rollout')
    await tab.go('clusters')
    await tab.see(/^[1-4] of 5 nodes done, 1 failed$/)
    expect(await buttonsOf(tab)).toEqual(['Resume'])
    await look('failed-rollout-list')
  })

  test('offers no Resume without the right to roll nodes, and the route refuses', async () => {
    for (const view of ['clusters', 'clusters/demo']) {
      await viewerTab.go(view)
      await viewerTab.see(view === 'clusters' ? 'Existing clusters' : 'Zone a')
      await viewerTab.see(/1 failed$/)
      await viewerTab.see('kobe node rollout demo --resume')
      expect(await buttonsOf(viewerTab)).toEqual([])
    }
    const body = { ...restOfRollout((await operations())[0]!), cluster: 'demo', type: 'Rollout' as const }
    await expect(viewer.api.call('createOperation', { body })).rejects.toMatchObject({ reason: 'cluster_forbidden' })
  })

  test('resumes the rollout without restarting a finished node, and shows nothing red meanwhile', async () => {
    const nodesIn = async ({ name }: { name: string }, outcome: string) =>
      (await stage.api.call('getOperationReport', { params: { name } })).nodes
        .filter((node) => node.outcome === outcome)
        .map((node) => node.name)
    const finished = await nodesIn((await operations())[0]!, 'Done')
    const rest = [1, 2, 3, 4, 5].map((number) => `worker-${number}`).filter((name) => !finished.includes(name))
    expect(finished).not.toEqual([])
    await refuseStart(null)
    const bake = (bakeTime: string | null) =>
      stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { pace: { bakeTime } } }))
    const { pace } = (await stage.client.get(MANAGED_CLUSTERS, DEMO)).spec
    await bake('1h')
    await tab.go('clusters/demo')
    await tab.see('Zone a')
    await tab.press('Resume')
    await inDialog(`${rest.length} nodes in`)
    expect((await dialog().locator('.planned strong').allInnerTexts()).sort()).toEqual(rest)
    await look('resume-rollout')
    expect(await operations()).toHaveLength(1)
    await tab.answer({}, 'Resume')
    await tab.see(/^In progress$/)
    await tab.page.evaluate(`window.alarms = new Set(); new MutationObserver(() => {
      for (const notice of document.querySelectorAll('.batches .notice.bad')) alarms.add(notice.textContent)
    }).observe(document.body, { subtree: true, childList: true })`)
    // The bake time holds the rollout after the failed node, which goes first, unless that is also the last one.
    await tab.see(rest.length > 1 ? /^Waiting for .* of bake time/ : /^Succeeded$/)
    await expect.poll(() => timesShown('operation stopped'), PATIENT).toBe(0)
    await bake(pace.bakeTime ?? null)
    await tab.see(/^Succeeded$/)
    await tab.see('No workload went down')
    expect(await tab.page.evaluate('[...alarms]')).toEqual([])
    expect((await nodesIn((await operations())[0]!, 'Done')).sort()).toEqual(rest)
    await expect.poll(() => tab.page.locator('.node span').allInnerTexts(), PATIENT).toEqual(Array(8).fill('Ready'))
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Roll nodes'])
  })

  test('takes back a machine size for which the cloud has no room', async () => {
    await script({ [CLOUD_ANNOTATIONS.noRoom]: 'large' })
    await tab.press('Roll nodes')
    await tab.answer({ Offering: 'large' }, 'Show the plan')
    await tab.answer({}, 'Start the rollout')
    await tab.see('then choose Resume; or choose Go back')
    await tab.see('5 nodes: offering small, wanted large')
    const tiles = (state: string) => tab.page.locator('.node', { hasText: state }).locator('strong').allInnerTexts()
    await expect.poll(() => tiles('Restored'), PATIENT).toHaveLength(2)
    const card = await tab.page.locator('.card', { hasText: 'choose Go back' }).textContent()
    expect(card?.match(/there is no room/g)).toHaveLength(1)
    await look('failed-settings')

    await tab.press('Resume')
    await inDialog('Repair the cause of the failure first')
    const [first] = await dialog().locator('.batches > li').all()
    expect(await first!.locator('strong').allInnerTexts()).toEqual((await tiles('Restored')).slice(0, 1))
    await look('resume-settings')
    await tab.page.keyboard.press('Escape')

    await tab.press('Go back')
    await inDialog('The stored settings change: offering of workers from large to small.')
    await look('go-back')
    await tab.answer({}, 'Go back')
    await expect.poll(() => tab.page.locator('.node span').allInnerTexts(), PATIENT).toEqual(Array(8).fill('Ready'))
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Roll nodes'])
    expect(await tab.page.getByRole('main').locator('.notice').allInnerTexts()).toEqual([])
    expect((await stage.api.call('getStatus', {})).attention ?? []).toEqual([])
  })

  test('takes back a larger disk without growing another, and names the nodes that keep theirs', async () => {
    await tab.press('Roll nodes')
    await tab.answer({ Offering: 'large', 'Root disk': '50' }, 'Show the plan')
    await tab.answer({}, 'Start the rollout')
    await tab.see('or choose Go back')
    await tab.see('previous settings but the new root disk of 50 GB')
    expect((await operations())[0]?.remedy).toContain('--offering small --root-disk 20')
    await tab.press('Go back')
    await inDialog('No node would change')
    await inDialog(/worker-\d, worker-\d cannot go back to a root disk of 20 GB/i)
    await tab.answer({}, 'Go back')
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Roll nodes'])
    await hasSucceeded()
    expect((await operations())[0]?.message).toMatch(/every node was up to date/i)
  })

  test('shows the plan of an outage on a phone, and then the outage in every view', async () => {
    const template = {
      metadata: { labels: SOLO_LABELS, annotations: { [POD_ANNOTATIONS.readyDelay]: '1h' } },
      spec: { nodeSelector: { 'kubernetes.io/hostname': 'worker-1' }, containers: [{ name: 'main', image: 'solo' }] },
    }
    await stage.client.create(DEPLOYMENTS, {
      metadata: SOLO,
      spec: { replicas: 1, selector: { matchLabels: SOLO_LABELS }, template },
    })
    await stage.client.create(SERVICES, { metadata: SOLO, spec: { selector: SOLO_LABELS, ports: [{ port: 80 }] } })
    const letSoloStart = () =>
      until('solo is Ready', async () => {
        const [pod] = (await stage.client.list(PODS)).items.filter(
          ({ metadata }) => metadata.labels?.['app'] === 'solo',
        )
        const annotations = { [POD_ANNOTATIONS.readyDelay]: null }
        if (pod) await stage.client.patch(PODS, pod.metadata, merge({ metadata: { annotations } }))
        return pod !== undefined && hasReadyCondition(pod)
      })
    await letSoloStart()
    await stage.machinesTake('50ms')
    await tab.go('clusters/demo')
    await tab.page.setViewportSize({ width: 360, height: 640 })
    await tab.press('Roll nodes')
    await tab.answer({ Offering: 'medium', 'Workers down at once': 'many' }, 'Show the plan')
    await inDialog(/"Workers down at once"/)
    await tab.answer({ 'Workers down at once': '1' }, 'Show the plan')
    const warning = (await dialog().locator('.plan .notice.warn').first().boundingBox())!
    await tab.page.screenshot({ path: join(ROOT, '.cache', 'pictures', 'plan-on-a-phone.png') })
    expect(warning.y + warning.height).toBeLessThan((await dialog().locator('.tools').boundingBox())!.y)
    await tab.answer({}, 'Start the rollout')

    const seeEverywhere = async (text: string, picture: string) => {
      for (const view of ['pools', 'clusters', 'clusters/demo']) {
        await Promise.all([tab, viewerTab].map((one) => one.go(view)))
        await Promise.all([tab, viewerTab].map((one) => one.see(text)))
        await look(`${picture}-${view.replace('/', '-')}`)
        expect(await timesShown(text)).toBe(1)
        expect(await timesShown('It went down while Kobe worked on worker-1.')).toBe(1)
      }
    }
    await seeEverywhere('Down: Deployment default/solo, for', 'down')
    await tab.see(/^Workload down$/)
    await tab.page.getByRole('link', { name: 'Timeline' }).click()
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Cancel'])
    await tab.press('Freeze')
    await tab.answer({}, 'Freeze')
    await letSoloStart()
    await seeEverywhere('Was down: Deployment default/solo, for', 'was-down')
    await stage.client.delete(DEPLOYMENTS, SOLO)
  })

  test('says once why the cluster is frozen, and how long the rest will take', async () => {
    await tab.see(/^about \d+ minutes? left after the freeze$/)
    await tab.see('Nothing new starts while the cluster is frozen: requested by local-admin.')
    expect(await timesShown('frozen: ')).toBe(1)
    await tab.go('pools')
    await tab.see('press Unfreeze')
    expect([await timesShown('local-admin'), await buttonsOf(tab)]).toEqual([1, ['Unfreeze']])
  })

  test('offers both ways out of a cancelled change of size', async () => {
    await tab.go('clusters/demo')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await tab.see('Next: choose Resume; or choose Go back')
    expect(await tab.page.evaluate('document.activeElement.tagName')).toBe('MAIN')
    await tab.press('Unfreeze')
    await tab.answer({}, 'Unfreeze')
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Roll nodes', 'Go back', 'Resume'])
    await look('cancelled')
  })

  test('goes back although the last node has failed, and no unchanged one is left', async () => {
    await tab.press('Resume')
    const last = `${await dialog().locator('.planned strong').last().textContent()}`
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: last })
    await tab.answer({}, 'Resume')
    await tab.page
      .locator('.steps > li', { hasText: last })
      .getByText(/^Verifying for/)
      .waitFor()
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await tab.see(/^the nodes in progress time out in \d+m/)
    await look('cancelling')
    const { spec } = await stage.client.get(MANAGED_CLUSTERS, DEMO)
    await stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { nodeTimeout: '1s' } }))
    await tab.see('or choose Go back')
    await stage.client.patch(MANAGED_CLUSTERS, DEMO, merge({ spec: { nodeTimeout: spec.nodeTimeout } }))
    await script({ [CLOUD_ANNOTATIONS.neverReturns]: 'medium' })
    await look('last-node-failed')
    await tab.go('pools')
    await tab.see('or choose Go back')
    await look('last-node-failed-pools')
    await tab.press('Go back')
    await inDialog(/^5 nodes in 5 batches/)
    expect(await dialog().getByLabel('Workers down at once').getAttribute('placeholder')).toBe('1')
    await tab.answer({ 'Workers down at once': 'many' }, 'Preview again')
    await inDialog(/"Workers down at once"/)
    await tab.answer({ 'Workers down at once': '2' }, 'Preview again')
    await inDialog(/^5 nodes in [34] batches/)
    await look('go-back-faster')
    await tab.answer({}, 'Go back')
    await tab.see('Node operations')
    await hasSucceeded()
    await tab.go('clusters/demo')
    await tab.see('small · 20 GB')
    expect((await operations())[0]?.maxUnavailable).toBe(2)
    expect((await stage.client.get(MANAGED_CLUSTERS, DEMO)).status?.formerSettings).toBeUndefined()
  })

  test('names the extra machine of a rotation, and takes back an image that cannot start', async () => {
    const imageOfWorkers = async () =>
      (await stage.client.get(MANAGED_CLUSTERS, DEMO)).spec.nodeGroups.find(({ name }) => name === 'workers')?.settings
        .image
    await script({ [CLOUD_ANNOTATIONS.noRoom]: 'v9', [CLOUD_ANNOTATIONS.createTime]: '1h' })
    const pace = { maxUnavailable: 1, maxSurge: 2 }
    await stage.api.call('rotateCluster', {
      params: { name: 'demo' },
      body: { image: 'v9', groups: ['workers'], ...pace },
    })
    await tab.page.getByRole('heading', { name: 'Rotation', exact: true }).waitFor()
    await tab.see(/is an extra machine, which is to replace worker-\d/)
    await tab.see(/^0 of 5 nodes done/)
    await look('extra-machine')
    await script({ [CLOUD_ANNOTATIONS.createTime]: '50ms' })
    await tab.see('then choose Unfreeze; or choose Go back')
    await viewerTab.see('kobe node rotate demo --group workers --image v1')
    await tab.see(/^0 of 5 nodes done/)
    await look('frozen-rotation')
    await tab.press('Go back')
    await inDialog('Return demo to the image v1?')
    await look('rotate-back')
    await tab.answer({}, 'Go back')
    await hasSucceeded()
    await expect.poll(() => tab.page.locator('.node span').allInnerTexts(), PATIENT).toEqual(Array(8).fill('Ready'))
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Freeze', 'Roll nodes'])
    expect(await imageOfWorkers()).toBe('v1')
    expect((await operations())[0]).toMatchObject(pace)
  })

  test('says how to finish a cancelled rotation', async () => {
    await script({ [CLOUD_ANNOTATIONS.createTime]: '1h' })
    await stage.api.call('rotateCluster', { params: { name: 'demo' }, body: { image: 'v2', groups: ['workers'] } })
    await tab.see('is an extra machine')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await tab.see(/^Cancelling$/)
    await script({ [CLOUD_ANNOTATIONS.createTime]: '50ms' })
    await tab.see('Next: run kobe node rotate demo --group workers to finish it; or choose Go back')
    await look('cancelled-rotation')
    await stage.kobe.cliOk('node', 'rotate', 'demo', '--group', 'workers', '--no-wait')
    await hasSucceeded()
  })

  test('shows the Kubernetes version before and after an upgrade, and the revision of each member', async () => {
    await stage.pool('ci', 2, { cluster: { version: 'v1.36.3' } })
    await tab.go('pools/ci')
    await tab.see('Revision 1')
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Pause', 'Lease'])
    await stage.api.call('createLease', { body: { pool: 'ci', alias: 'held' } })
    await tab.page.getByRole('link', { name: 'held', exact: true }).waitFor()
    await stage.patchPool('ci', { cluster: { version: 'v1.36.4' } })
    await completes(2)
    await tab.see('Kubernetes v1.36.3 to v1.36.4')
    expect(await stage.kobe.cliOk('pool', 'history', 'ci')).toContain('v1.36.3 to v1.36.4')
    await expect
      .poll(() => tab.page.locator('.members .titled .muted').allInnerTexts(), PATIENT)
      .toEqual(['revision 1', 'revision 2', 'revision 2'])
  })

  test('offers no Undo or Pause without the grant, and the routes refuse', async () => {
    await stage.patchPool('ci', { addons: [TYPO] })
    await until('the upgrade has failed', async () => (await pool()).failedUpgrade)
    await viewerTab.go('pools/ci')
    await viewerTab.see('Upgrade failed')
    expect(await buttonsOf(viewerTab)).toEqual([])
    const refused = { reason: 'upgrades_forbidden' }
    await expect(viewer.api.call('undoPool', { params, body: {} })).rejects.toMatchObject(refused)
    for (const id of ['pausePool', 'previewPoolUndo', 'previewPoolPause'] as const)
      await expect(viewer.api.call(id, { params })).rejects.toMatchObject(refused)
  })

  test('undoes a failed upgrade, but only the one that its preview has shown', async () => {
    await tab.see('Upgrade failed')
    await look('failed-upgrade')
    await tab.go('pools')
    await tab.see('Needs attention')
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Undo', 'Lease'])
    await look('failed-upgrade-list')
    await tab.page.setViewportSize({ width: 390, height: 844 })
    const lanes = await Promise.all(
      ['creating', 'ready', 'leased'].map(async (lane) => (await tab.page.locator(`.lane-${lane}`).boundingBox())!),
    )
    expect(lanes.toSorted((a, b) => a.y - b.y || a.x - b.x)).toEqual(lanes)

    await tab.press('Undo')
    await inDialog('Pool ci is pinned to revision 2. This undoes revision 3 (spec.addons[typo] added).')
    await inDialog('Running jobs keep 1 outdated member.')
    await look('undo')
    await stage.patchPool('ci', { addons: [{ ...TYPO, name: 'again' }] })
    await tab.answer({}, 'Undo')
    await inDialog('The pool has changed since the preview. Nothing was done.')
    await look('undo-changed')
    expect((await pool()).pinned).toBeUndefined()
    await tab.answer({}, 'Preview again')
    await inDialog(/This undoes revision 3 .* revision 4/)
    await tab.answer({}, 'Undo')
    await tab.see(/^Pinned$/)
    await completes(2)
    await tab.go('pools/ci')
    await expect.poll(() => buttonsOf(tab), PATIENT).toEqual(['Pause', 'Lease'])
  })

  test('pauses a pool, and a user with only that grant resumes it', async () => {
    await tab.press('Pause')
    await inDialog('Pool ci is paused, and serves revision 2.')
    expect((await pool()).paused).toBeUndefined()
    await tab.answer({}, 'Pause')
    await tab.see(/^Paused$/)
    await stage.patchPool('ci', { addons: [], cluster: { version: 'v1.36.5' } })
    await tab.see('Kubernetes v1.36.4 to v1.36.5')
    await tab.see('embedded v1.36.4')
    await look('paused')
    await expect.poll(() => buttonsOf(viewerTab), PATIENT).toEqual(['Resume'])
    await viewerTab.press('Resume')
    await viewerTab.see('The pool rolls to revision 5, which replaces 2 idle members.')
    await viewerTab.answer({}, 'Resume')
    await viewerTab.see('Pool ci is resumed.')
    await completes(5)
    await tab.see('embedded v1.36.5')
  })

  test('lists a schedule with the window in force, and keeps words whole on the smallest phone', async () => {
    const schedule = [
      { start: '00:00', end: '00:00', size: 8, timeZone: 'Europe/Berlin' },
      { start: '08:00', end: '18:00', size: 1 },
    ]
    await stage.patchPool('ci', { schedule, maxClusters: 3 })
    await tab.see('Keeps 3 warm · at most 3')
    await expect
      .poll(() => tab.page.locator('.effects > li:has(.badge)').allTextContents(), PATIENT)
      .toEqual([expect.stringMatching(/^8 .* Europe\/Berlin \(limited to 3 by spec.maxClusters\) In force$/)])
    await look('schedule')
    await tab.page.setViewportSize({ width: 320, height: 640 })
    const links = await tab.page.getByRole('navigation').getByRole('link').all()
    const boxes = await Promise.all(links.map(async (link) => (await link.boundingBox())!))
    expect(boxes.filter(({ x, width, height }) => x + width > 320 || height > 50)).toEqual([])
  })

  test("shows a lease's default duration, names fields by their labels, and tells an expiry from a release", async () => {
    await tab.go('leases')
    await tab.press('Lease')
    expect(await dialog().getByLabel('Duration').getAttribute('placeholder')).toBe((await pool()).policy.ttl)
    await tab.answer({}, 'Close')
    await tab.press('Extend')
    await tab.answer({ 'Time to add': 'soon' }, 'Extend')
    await inDialog(/"Time to add"/)
    await tab.answer({}, 'Close')
    await tab.press('Release')
    const [{ id } = { id: '' }] = await stage.api.call('listLeases', { query: { alias: 'held' } })
    const expired = merge({ status: { expiresAt: '2020-01-01T00:00:00Z' } })
    await stage.client.patch(CLUSTER_LEASES, { ...DEMO, name: id }, expired, { subresource: 'status' })
    await tab.see('No active leases')
    await tab.answer({}, 'Release')
    await tab.see('held had already expired.')
    await expect.poll(() => tab.page.evaluate('document.activeElement.tagName'), PATIENT).toBe('MAIN')
  })
})
