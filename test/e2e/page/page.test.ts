/** The web page of a real `kobe up`, in Chromium. The tests share one Kobe and run in order. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { ACCESS_POLICIES, CLUSTER_LEASES, CLUSTER_POOLS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { trimTimeline } from '../../../src/core/timeline/timeline.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { timelineOf, updateRecord, usageOf } from '../../../src/kube/owned-record.ts'
import { rolloutTimeline } from '../../support/fixtures/timeline.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { MATRIX_DAY, replayDay } from '../../support/harness/ci-day.ts'
import { PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { type PageStage, startPageStage, UP_FLAGS } from '../../support/harness/page-stage.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ok, ROOT, until } from '../../support/run.ts'

const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>'
const JOB = { job: 'test (linux, 24)', run: 'https://github.example/a/b/actions/runs/7' }
const PATIENT = { timeout: PATIENCE_MS }

describe.runIf(needs('chromium', 'kubectl'))('the web page', () => {
  const cleanup = new AsyncDisposableStack()
  let stage: PageStage
  let browser: Browser
  let tab: Tab
  let link: string
  let restarted: PageStage['running']

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
    link = (await stage.kobe.cliOk('open')).trim()
    tab = await openTab(browser, link)
  })
  afterEach(() => expect(tab.problems).toEqual([]))
  afterAll(() => cleanup.disposeAsync())

  const lane = (name: string | RegExp) => tab.page.getByRole('img', { name }).waitFor()
  const heading = ({ page }: Tab, name: string) => page.getByRole('heading', { name, exact: true }).waitFor()
  const row = (name: string) =>
    tab.page.getByRole('listitem').filter({ has: tab.page.getByText(name, { exact: true }) })

  /** Leaves a picture of each in .cache/pictures. */
  async function atBothWidths(name: string, check: () => Promise<unknown>, fullPage = false): Promise<void> {
    for (const width of [375, 1280]) {
      await tab.page.setViewportSize({ width, height: 800 })
      await check()
      await tab.page.screenshot({ path: join(ROOT, '.cache', 'pictures', `${name}-${width}.png`), fullPage })
    }
  }

  test('logs in by the link of `kobe open`, which works once', async () => {
    await tab.see('No pools that you may use')
    expect(tab.page.url()).toBe(`${stage.endpoint}/#/pools`)
    await using second = await openTab(browser, link)
    await second.see('This link was used already or has expired. Run kobe open for a new link.')
    expect(await second.audit()).toEqual([])
    await second.logIn('wrong')
    await second.see('Kobe does not accept this token')
  })

  test('gets a link from `kobe up` only on a terminal', async () => {
    expect(stage.running.output()).toContain(`Web page: ${stage.endpoint}/ `)
    const command = `'${NODE}' '${ROOT}/bin/kobe.js' up --detach --memory --no-pool --http-port 0 --https-port 0 --state-dir other`
    const options = {
      cwd: stage.kobe.dir,
      env: { ...stage.kobe.env, TERM: 'xterm', CI: '', NO_COLOR: '' },
      timeoutMs: PATIENCE_MS,
    }
    try {
      const printed = await ok('script', ['--quiet', '--return', '--command', command, '/dev/null'], options)
      await using other = await openTab(browser, /Web page: (\S+#login=\S+)/.exec(printed)![1]!)
      await other.see('No pools that you may use')
      expect(readFileSync(/output goes to (\S+)\./.exec(printed)![1]!, 'utf8')).not.toContain('#login=')
    } finally {
      await stage.kobe.cli('down', '--state-dir', 'other')
    }
  })

  test('leases a cluster by keyboard, and downloads a kubeconfig that works', async () => {
    await stage.pool('ci', 8, { upgradePolicy: { maxRecycling: 0 } })
    await lane('Ready: 8, of which 0 outdated')
    await tab.page.getByRole('button', { name: 'Lease' }).focus()
    for (const key of ['Enter', 'Tab']) await tab.page.keyboard.press(key)
    await tab.page.keyboard.type('Mine')
    await tab.page.keyboard.press('Enter')
    await tab.see(`"Name" 'Mine' is not a DNS label`)
    expect(await tab.audit()).toEqual([])
    await tab.answer({ Name: 'mine' }, 'Lease')
    await tab.see(/(1h 5\dm|2h) left/)
    const [download] = await Promise.all([tab.page.waitForEvent('download'), tab.press('Kubeconfig')])
    const kubeconfigPath = join(stage.kobe.dir, download.suggestedFilename())
    await download.saveAs(kubeconfigPath)
    const leased = cleanup.adopt(createKubeClient({ kubeconfigPath }), (it) => it.close())
    expect(JSON.stringify(await leased.raw('GET', '/api/v1/namespaces'))).toContain('kube-system')
    await tab.press('Extend')
    await tab.answer({ 'Time to add': '1h' }, 'Extend')
    await tab.see(/(2h 5\dm|3h) left/)
    expect(await tab.audit()).toEqual([])
  })

  test('extends once if the answer is lost, and shows a failure that arrives after Escape', async () => {
    const LEASE = '**/v1/leases/lease-*'
    await tab.page.route(LEASE, (route) => route.fetch().then(() => route.abort()), { times: 1 })
    await tab.press('Extend')
    await tab.answer({}, 'Extend')
    await tab.page.getByRole('dialog').locator('.notice.bad').waitFor()
    await tab.answer({}, 'Extend')
    await tab.see(/now ends at/)
    await tab.page.getByRole('dialog').waitFor({ state: 'detached' })
    const [{ id } = { id: '' }] = await stage.api.call('listLeases', {})
    expect((await stage.api.call('getLease', { params: { id } })).extensions).toBe(2)

    const escaped = Promise.withResolvers<void>()
    await tab.page.route(LEASE, (route) => escaped.promise.then(() => route.continue()), { times: 1 })
    await tab.press('Extend')
    await tab.answer({ 'Time to add': '300h' }, 'Extend')
    await tab.page.keyboard.press('Escape')
    await tab.page.getByRole('dialog').waitFor({ state: 'detached' })
    escaped.resolve()
    await tab.see(/^Extend .*: Extension would exceed maximum TTL/)
    await tab.press('Dismiss')
  })

  test('forks a lease', async () => {
    await tab.press('Fork')
    await tab.answer({ Name: 'copy' }, 'Fork')
    await row('copy').getByRole('button', { name: 'Kubeconfig' }).waitFor()
    await tab.see(/fork of mine/)
    await row('copy').getByRole('button', { name: 'Release' }).click()
    await tab.answer({}, 'Release')
    await row('copy').waitFor({ state: 'detached' })
  })

  test('shows an upgrade of 8 members while it rolls, and why it waits', async () => {
    await tab.go('pools')
    await stage.warm('ci', 8)
    await stage.patchPool('ci', { cluster: { version: 'v1.36.0' } })
    await lane('Ready: 8, of which 8 outdated')
    await tab.see('The upgrade is paused with 8 outdated members')
    await tab.see('Floor: the upgrade leaves 8 ready')
    expect(await tab.audit()).toEqual([])
    const recycle = (maxRecycling: number) => stage.patchPool('ci', { upgradePolicy: { maxRecycling } })
    const outdated = async () => (await stage.api.call('getPool', { params: { name: 'ci' } })).outdated
    await recycle(1)
    await until('the upgrade is under way', async () => (await outdated())! < 9)
    await recycle(0)
    await until('the page shows how far it got', async () => {
      return (await tab.page.locator('.lanes .tile.outdated').count()) === (await outdated())
    })
    await recycle(1)
    await lane('Ready: 8, of which 0 outdated')
    await lane('Leased: 1, of which 1 outdated')
  })

  test('shows the history, a failed upgrade with its undo, a pin and a pause', async () => {
    const params = { name: 'ci' }
    await tab.go('pools/ci')
    await stage.patchPool('ci', {
      addons: [{ name: 'typo', manifest: '{apiVersion: v1, kind: Typo, metadata: {name: a}}' }],
    })
    await until('the upgrade has failed', async () => (await stage.api.call('getPool', { params })).failedUpgrade)
    for (const text of ['Upgrade failed', 'spec.addons[typo] added', /the Undo button returns to/]) await tab.see(text)
    expect(await tab.audit()).toEqual([])
    await stage.api.call('undoPool', { params, body: {} })
    await stage.api.call('pausePool', { params })
    for (const text of ['Pinned', /undone/, /for the Resume button/]) await tab.see(text)
    await stage.patchPool('ci', { addons: [] })
    await stage.api.call('resumePool', { params })
    await until(
      'the pool is as before',
      async () => (await stage.api.call('getPoolStatus', { params })).state === 'Complete',
    )
  })

  test('says what a pool gives, and leads from a leased member to its lease', async () => {
    await atBothWidths('pools', () => tab.see(/at most \d+ · embedded v1.36.0 · pods are simulated/))
    await tab.page.getByRole('link', { name: 'held by local-admin' }).click()
    await row('mine').waitFor()
    await tab.go('events?q=ready')
    await atBothWidths('events', () => tab.see('This list reaches back'))
    await tab.go('pools')
    await heading(tab, 'Pools')
  })

  test('keeps the view and its filter over a reload', async () => {
    await tab.page.getByRole('link', { name: 'ci', exact: true }).click()
    await heading(tab, 'Members')
    expect(await tab.audit()).toEqual([])
    await tab.page.keyboard.press('/')
    await tab.page.keyboard.type('!ready outdated')
    await tab.page.reload()
    await heading(tab, 'Members')
    await expect
      .poll(() => tab.page.locator('.rows > li', { hasText: 'pool-ci-' }).allInnerTexts())
      .toEqual([expect.stringContaining('Leased')])
  })

  test('plans a rollout before it starts it, and freezes it', async () => {
    await stage.machinesTake('1s')
    await tab.go('clusters/demo')
    await tab.see('worker-5')
    await tab.see('Zone c')
    await tab.press('Roll nodes')
    await tab.answer({ Offering: 'medium' }, 'Show the plan')
    await tab.see(/^5 nodes in \d batches/)
    await tab.see(/default\/web-.* worker-\d$/)
    expect(await tab.audit()).toEqual([])
    // An edit takes the plan away, so this button is there again.
    await tab.answer({ Offering: 'large' }, 'Show the plan')
    await tab.see(/small.*large/)
    expect((await stage.api.call('listOperations', {})).operations).toEqual([])
    await stage.kobe.cliOk('cluster', 'set', 'demo', '--group', 'workers', '--offering', 'medium')
    await until('the operator has the new settings', async () => {
      const { groups } = await stage.api.call('getCluster', { params: { name: 'demo' } })
      return groups.some(({ settings }) => settings.offering === 'medium')
    })
    await tab.answer({}, 'Start the rollout')
    const refusal = await tab.see(/Nothing was started.* Now: offering of workers is "medium"/)
    await atBothWidths('changed-plan', async () => {
      const { y, height } = (await refusal.boundingBox())!
      expect(y + height).toBeLessThan(800)
    })
    expect(await tab.page.getByLabel('Offering').getAttribute('placeholder')).toBe('medium')
    const stale = { params: { name: 'demo' }, body: { image: 'other', groups: ['workers'], planDigest: 'earlier' } }
    await expect(stage.api.call('rotateCluster', stale)).rejects.toMatchObject({ reason: 'plan_changed' })
    await tab.answer({}, 'Show the plan')
    expect((await stage.api.call('listOperations', {})).operations).toEqual([])
    await stage.machinesTake('10m')
    await tab.answer({}, 'Start the rollout')
    await tab.see(/^Stopping for/)
    await tab.see(/^default\/(web|api|db)-.* worker-\d$/)
    await tab.press('Freeze')
    await tab.answer({ Reason: MARKUP }, 'Freeze')
    await tab.see(`Nothing new starts while the cluster is frozen: ${MARKUP} (by local-admin)`)
    expect(await tab.audit()).toEqual([])
    await stage.machinesTake('50ms')
    await until('the rollout is frozen', async () => {
      const [operation] = (await stage.api.call('listOperations', {})).operations
      return operation?.phase === 'Frozen' && operation.nodes.length === 0
    })
    await tab.see(/^[12] of 5 nodes done$/)
    await tab.page.getByText(/^about .* left$/).waitFor({ state: 'detached' })
  })

  test('offers a viewer no action, and shows no lease of others', async () => {
    const clusters = [{ names: ['*'], verbs: ['view' as const] }]
    const viewer = await stage.user('viewer', MARKUP, { maxConcurrentLeases: 0, clusters })
    const [lease] = await stage.api.call('listLeases', { query: { alias: 'mine' } })
    await using other = await openTab(browser, stage.endpoint)
    await other.logIn(viewer.token)
    await other.see(MARKUP)
    const foreign = new RegExp(`mine\\b|${lease!.id}`)
    // Lists show only their first rows, so this looks at everything that the page gets.
    const sent = await viewer.api.call('getOverview', { query: { collections: 'pools,members,leases,events' } })
    expect(JSON.stringify(sent)).not.toMatch(foreign)
    const views = [
      ['pools', 'Pools', 'Keeps 8 warm'],
      ['pools/ci', 'ci', 'Show more'],
      ['leases', 'Leases', 'does not let you lease'],
      ['clusters', 'Clusters', 'of 5 nodes done'],
      ['clusters/demo', 'demo', 'worker-5'],
      ['events', 'Events', 'Frozen'],
      ['pools/absent', 'absent', 'There is no such pool'],
    ] as const
    for (const [view, name, text] of views) {
      await other.go(view)
      await other.page.getByRole('heading', { name, exact: true, level: 1 }).waitFor()
      await other.see(text)
      const main = other.page.getByRole('main')
      expect(await main.getByRole('button', { name: /^(?!Show more)/ }).allInnerTexts(), view).toEqual([])
      expect(await main.textContent(), view).not.toMatch(foreign)
      if (['clusters', 'events', 'pools/absent'].includes(view)) expect(await other.audit(), view).toEqual([])
    }
    expect(await other.page.locator('img').count()).toBe(0)
    await stage.client.delete(ACCESS_POLICIES, { name: 'viewer', namespace: 'kobe-system' })
    await other.see('Kobe no longer accepts your token')
    expect(other.problems).toEqual([])
  })

  test('catches up after a restart of the operator, and resumes the rollout', async () => {
    // The session of a login link ends with the process, and a token that was pasted does not.
    await using linked = await openTab(browser, (await stage.kobe.cliOk('open')).trim())
    await linked.see(/^Live$/)
    await linked.page.reload()
    await linked.see('Keeps 8 warm')
    const address = tab.page.url()
    await tab.press('Log out')
    await tab.logIn(stage.token)
    await tab.page.goto(address)
    await tab.see('worker-5')
    await tab.page.setViewportSize({ width: 375, height: 500 })
    await tab.page.getByRole('heading', { name: 'Events' }).scrollIntoViewIfNeeded()
    stage.running.child.kill('SIGKILL')
    await stage.running.exited
    const notice = await tab.see('What you see may be out of date')
    expect((await notice.boundingBox())!.y).toBeGreaterThan(0)
    await tab.page.screenshot({ path: join(ROOT, '.cache', 'pictures', 'stale-375.png') })
    await tab.page.setViewportSize({ width: 1280, height: 800 })
    // The pauses between four attempts to connect add up to more than a tick of the page's clock.
    const stale = await notice.textContent()
    for (let attempt = 0; attempt < 4; attempt++) await tab.page.waitForEvent('requestfailed')
    expect((await notice.textContent())?.match(/stopped at \S+/)?.[0]).toBe(stale!.match(/stopped at \S+/)![0])
    restarted = await stage.kobe.up(UP_FLAGS)
    await linked.see('lasts only until Kobe stops, and yours has ended. Run kobe open for a new link.')
    await tab.see(/^Live$/)
    await tab.press('Unfreeze')
    await tab.answer({}, 'Unfreeze')
    await tab.see(/^Succeeded$/)
    await tab.see('large · 20 GB')
    await expect.poll(() => tab.page.locator('.node span').allInnerTexts(), PATIENT).toEqual(Array(8).fill('Ready'))
  })

  test('draws the timeline of that rollout, with what happened before the restart', async () => {
    const { name } = (await stage.api.call('listOperations', {})).operations[0]!
    await tab.page.locator('.rows').getByRole('link', { name }).click()
    await tab.see('Requested by local-admin')
    await tab.see('workers: offering small, wanted large')
    await atBothWidths('timeline-5', () => tab.see(MARKUP), true)
    const rows = await tab.page.locator('.turns > li').all()
    expect(rows).toHaveLength(5)
    for (const one of rows) expect(await one.getByRole('img', { name: /^Stopping for/ }).count()).toBeGreaterThan(0)
    expect(await tab.audit()).toEqual([])
    const markdown = await stage.kobe.cliOk('node', 'report', name)
    expect(markdown).toContain(`| all | Frozen | \`${MARKUP}\` |`)
    expect(markdown.match(/\| Done \|/g)).toHaveLength(5)
  })

  test('tells the state of the connection also in views that no longer change', async () => {
    await using lost = await openTab(browser, `${stage.endpoint}/#/nowhere`)
    await lost.logIn(stage.token)
    await lost.see('There is no such view')
    restarted.child.kill('SIGKILL')
    await restarted.exited
    for (const one of [tab, lost]) await one.see(/^Reconnecting$/)
    await stage.kobe.up(UP_FLAGS)
    for (const one of [tab, lost]) await one.see(/^Live$/)
    await heading(tab, 'Timeline')
    await expect.poll(() => tab.page.locator('.notice.warn').allInnerTexts()).toEqual([])
  })

  test('draws a timeline of 500 nodes, with a gap beneath', async () => {
    const [operation] = (await stage.client.list(NODE_OPERATIONS)).items
    const { name } = operation!.metadata
    const names = [MARKUP, ...Array.from({ length: 499 }, (_, index) => `ip-10-0-${index}.ec2.internal`)]
    const from = Date.now() - 7_200_000
    const { timeline, to } = rolloutTimeline(names, 20, from, () => 'BudgetExhausted: shop/web-1')
    await updateRecord(stage.client, timelineOf(operation!), () => trimTimeline(timeline))
    const gap = {
      uid: 'a',
      name: `Deployment ${MARKUP}`,
      loses: 'EveryPod',
      since: formatTimestamp(from + 900_000),
      seconds: 95,
      nodes: [names[101]],
      foreseen: false,
    }
    const status = {
      startedAt: formatTimestamp(from),
      finishedAt: formatTimestamp(to),
      message: '500 nodes updated',
      gaps: { items: [gap], unwatched: null },
    }
    await stage.client.patch(
      NODE_OPERATIONS,
      { name, namespace: 'kobe-system' },
      { type: 'merge', body: { status } },
      { subresource: 'status' },
    )
    await until(
      'the operator has the gap',
      async () => (await stage.api.call('getOperation', { params: { name } })).message === status.message,
    )
    await tab.page.reload()
    await atBothWidths('timeline-500', () => lane('The steps of 500 nodes'), true)
    await tab.see(`No Ready pod; during ${names[101]}; not foreseen.`)
    await tab.page.getByRole('searchbox').fill('bold')
    await expect
      .poll(() => tab.page.locator('.turns > li').allInnerTexts(), PATIENT)
      .toEqual([expect.stringContaining(MARKUP)])
    expect(await tab.page.locator('img').count()).toBe(0)
  })

  test("plots a pool's day, and names the setting that lost jobs", async () => {
    await stage.pool('matrix', 1, { ...MATRIX_DAY.spec, maxConcurrentCreates: 4 })
    const pool = await stage.client.get(CLUSTER_POOLS, { name: 'matrix', namespace: 'kobe-system' })
    const { record, usage } = await replayDay(MATRIX_DAY, Date.parse(pool.metadata.creationTimestamp!) - DAY_MS)
    await updateRecord(stage.client, usageOf(pool), () => record)
    await tab.go('pools/matrix')
    await atBothWidths('usage', () => lane(`at most ${usage.peakLeased} leased and ${usage.peakWanted} wanted`), true)
    await tab.see(`${usage.servedAtOnce} of 232 leases`)
    await lane(/^Requests in an hour: at most \d+/)
    await tab.see('What a forecast would keep warm')
    await tab.see(/^To shorten the queue, set spec.maxConcurrentCreates to \d+ \(now 4\)/)
    expect(await tab.audit()).toEqual([])
    const env = { ...stage.kobe.env, PATH: TOOL_PATH, KUBECONFIG: stage.kobe.hostKubeconfig, POOL: 'matrix' }
    await followGuide(blocksOf('docs/guides/size-a-pool.md'), { cwd: stage.kobe.dir, env })
    await tab.go('clusters/demo')
  })

  test('keeps a dialog that opens before the browser reports that the last one closed', async () => {
    await tab.press('Roll nodes')
    await tab.page.getByRole('dialog').waitFor()
    await tab.page.evaluate(`new Promise((resolve) => {
      const dialog = document.querySelector('dialog')
      dialog.addEventListener('close', () => resolve())
      dialog.close()
      Array.from(document.querySelectorAll('button')).find((it) => it.textContent === 'Roll nodes').click()
    })`)
    expect(await tab.page.getByRole('dialog').count()).toBe(1)
    await tab.answer({}, 'Close')
  })

  test('cancels a rollout', async () => {
    await stage.machinesTake('10m')
    await tab.press('Roll nodes')
    await tab.page.getByLabel('Change').selectOption('Restart every node')
    await tab.answer({}, 'Show the plan')
    await tab.answer({}, 'Start the rollout')
    await tab.press('Cancel')
    await tab.answer({}, 'Cancel the operation')
    await stage.machinesTake('50ms')
    await tab.see(/^Cancelled$/)
  })

  test("shows the queue, and releases one's own and another's lease", async () => {
    const { api } = await stage.user('odd', MARKUP)
    await stage.pool('full', 1, { maxClusters: 1 })
    await api.call('createLease', { body: { pool: 'full', alias: 'first', metadata: JOB } })
    const queued = await api.call('createLease', { body: { pool: 'full', alias: 'second' } })
    await tab.go('leases')
    await tab.see('Number 1, waiting for')
    expect(await tab.page.getByRole('link', { name: JOB.job }).getAttribute('href')).toBe(JOB.run)
    // The paragraph has no box at the moment when an update of the lease replaces it.
    const width = async () => (await row('first').locator('p').first().boundingBox())?.width ?? 0
    await atBothWidths('leases', () => expect.poll(width, PATIENT).toBeGreaterThan(200))
    expect(await row('first').textContent()).toContain(MARKUP)
    expect(await row('first').getByRole('button').allInnerTexts()).toEqual(['Extend', 'Release'])
    await row('second').getByRole('button', { name: 'Release' }).click()
    await tab.answer({ Reason: MARKUP }, 'Release')
    await tab.see('You released second')
    const message = async () => (await api.call('getLease', { params: { id: queued.id } })).message
    await expect.poll(message, PATIENT).toContain(MARKUP)
    await row('mine').getByRole('button', { name: 'Release' }).click()
    await tab.answer({}, 'Release')
    await row('mine').waitFor({ state: 'detached' })
    expect(await tab.page.locator('img').count()).toBe(0)
  })

  test("links to a lease's URL while it is held", async () => {
    const { id } = await stage.api.call('createLease', { body: { pool: 'ci', alias: 'served' } })
    await row('served').getByRole('button', { name: 'Kubeconfig' }).waitFor()
    const url = 'https://served.example.test'
    const patch = { type: 'merge', body: { status: { url } } } as const
    await stage.client.patch(CLUSTER_LEASES, { name: id, namespace: 'kobe-system' }, patch, { subresource: 'status' })
    expect(await row('served').getByRole('link', { name: url }).getAttribute('href')).toBe(url)
    await stage.api.call('releaseLease', { params: { id } })
    await row('served').waitFor({ state: 'detached' })
  })

  test("says why one's lease has ended, unless one released it oneself", async () => {
    const admin = await stage.user('admin', 'admin', { leases: ['view', 'release'] })
    const { id } = await stage.api.call('createLease', { body: { pool: 'ci', alias: 'taken' } })
    await row('taken').getByRole('button', { name: 'Kubeconfig' }).waitFor()
    await admin.api.call('releaseLease', { params: { id }, query: { reason: MARKUP } })
    const notice = await tab.see('Your lease taken has ended')
    expect(await notice.textContent()).toContain(MARKUP)
    await stage.client.delete(CLUSTER_LEASES, { name: id, namespace: 'kobe-system' })
    await until('the lease is gone', async () => {
      const { leases } = await stage.api.call('getOverview', { query: { collections: 'leases' } })
      return leases!.every(({ name }) => name !== id)
    })
    expect(await tab.audit()).toEqual([])
    expect(await tab.page.getByText(/^Your lease/).allInnerTexts()).toEqual([expect.stringContaining('taken')])
    await tab.press('Dismiss')
    await notice.waitFor({ state: 'detached' })
  })

  test('has kept the token out of URLs, logs and lasting storage, and has asked only Kobe', async () => {
    const code = link.split('#login=')[1]!
    const sent = tab.requests.map((url) => url.split('#')[0]!)
    const lasting = JSON.stringify(await tab.page.context().storageState({ indexedDB: true }))
    for (const secret of [stage.token, code]) expect([...sent, stage.kobe.log(), lasting].join()).not.toContain(secret)
    expect(sent.filter((url) => !url.startsWith(`${stage.endpoint}/`))).toEqual([])
    await tab.press('Log out')
    await tab.see('Log in to Kobe')
    expect(await tab.page.evaluate('sessionStorage.length')).toBe(0)
  })
})
