/** Looks at a pool's week on its first day and in its fourth week, on a desktop and on a phone. */

import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { DAY_SECONDS, HOUR_SECONDS, withHistory } from '../../../src/core/usage/history.ts'
import { updateRecord, usageOf } from '../../../src/kube/owned-record.ts'
import { launchBrowser, openTab, type Tab } from '../../support/harness/browser.ts'
import { PATIENCE_MS } from '../../support/harness/fast-demo.ts'
import { lookAt } from '../../support/harness/page-look.ts'
import { type PageStage, startPageStage } from '../../support/harness/page-stage.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

describe.runIf(needs('chromium'))("a pool's week on the web page", () => {
  const cleanup = new AsyncDisposableStack()
  const forecast = { servedAtOnce: '99%' }
  let stage: PageStage
  let tab: Tab

  beforeAll(async () => {
    stage = await startPageStage(cleanup)
    const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
    tab = await openTab(browser, await stage.loginLink(), { timezoneId: 'UTC' })
    await tab.see('No pools that you may use')
  })
  afterEach(() => expect(tab.problems).toEqual([]))
  afterAll(() => cleanup.disposeAsync())

  const week = () => tab.page.locator('.card', { has: tab.page.getByRole('heading', { name: 'Week' }) })
  const chart = (name: RegExp) => week().getByRole('img', { name }).waitFor()

  /** Stores requests as the pool's past. They are given in seconds before now. */
  async function withPast(name: string, days: number, requests: readonly number[]): Promise<void> {
    const now = Math.floor(Date.now() / 1000)
    const since = now - days * DAY_SECONDS
    const leases = requests.map((ago, id) => ({
      id: `${id}`,
      createdAt: now - ago,
      boundAt: now - ago,
      endedAt: now - ago,
    }))
    const members = [{ id: 'warm', createdAt: since, readyAt: since, endedAt: now }]
    const { history } = withHistory({ since, leases, members }, now)
    // The pool's own members start at once, and so would need no forecast.
    const slow = [...'abcde'].map((id) => ({ id, createdAt: now - 60, readyAt: now, endedAt: now }))
    const pool = await stage.client.get(CLUSTER_POOLS, { name, namespace: 'kobe-system' })
    await updateRecord(stage.client, usageOf(pool), () => ({ since: now, leases: [], members: slow, history }))
  }

  test('names the forecast on the first day, and says the size that the CLI says', async () => {
    await stage.pool('new', 1, { maxClusters: 3, forecast })
    await tab.go('pools/new')
    await tab.see(/^The forecast is /)
    await tab.see('The pool keeps 1 warm now, and for the next day.')
    await lookAt(tab, 'week-empty')

    await stage.pool('young', 1, { maxClusters: 3 })
    await withPast(
      'young',
      0.125,
      [3300, 3000, 2700, 2400, 2100, 1800, 1500, 1200, 900, 600].flatMap((ago) => Array(3).fill(ago)),
    )
    await stage.patchPool('young', { forecast })
    const params = { name: 'young' }
    await until(
      'the forecast is 3',
      async () => (await stage.api.call('getPool', { params })).forecast?.size === 3,
      PATIENCE_MS,
    )
    await tab.go('pools/young')
    await tab.see(/^The forecast is 3 /)
    await expect.poll(() => week().getByRole('row').first().innerText(), { timeout: PATIENCE_MS }).toMatch(/^Now\s+3$/)
    expect(await stage.kobe.cliOk('pool', 'explain', 'young')).toMatch(/^Forecast +3 warm/m)
    await lookAt(tab, 'week-first-day')
  })

  test('has an axis for each series in the fourth week, and the next day for a phone and a keyboard', async () => {
    await stage.pool('old', 2, { maxClusters: 30, maxConcurrentCreates: 30 })
    // The bursts come five hours after this time of day, so that the next one lies ahead.
    const bursts = Array.from({ length: 24 }, (_, day) => (day + 1) * DAY_SECONDS - 5 * HOUR_SECONDS)
    await withPast(
      'old',
      24,
      bursts.toReversed().flatMap((ago) => Array(26).fill(ago)),
    )
    await stage.patchPool('old', { forecast })
    await tab.go('pools/old')
    await chart(/^Requests in an hour: at most 26$/)
    await chart(/^Warm members: at most 26$/)
    expect(await week().locator('.days > *').allInnerTexts()).toEqual(expect.arrayContaining(['Wed', 'now']))
    await lookAt(tab, 'week-fourth')

    await tab.page.setViewportSize({ width: 360, height: 640 })
    const table = week().getByRole('table', { name: 'Warm members during the next day' })
    const sizes = await table.getByRole('cell').allInnerTexts()
    expect([sizes[0], sizes.includes('26'), sizes.at(-1)]).toEqual(['2', true, '2'])
    const isInView = async () => {
      const { y, height } = (await table.getByRole('row').last().boundingBox())!
      if (y + height > 640) await tab.page.keyboard.press('ArrowDown')
      return y > 0 && y + height <= 640
    }
    await expect.poll(isInView, { timeout: PATIENCE_MS, interval: 20 }).toBe(true)
  })
})
