/** `npm run pictures` takes the pictures of the web page. It needs Debian's packages chromium and fonts-inter. */
import { join, resolve } from 'node:path'
import { launchBrowser, openTab } from '../test/support/harness/browser.ts'
import { startPageStage } from '../test/support/harness/page-stage.ts'

const folder = resolve(process.argv[2] ?? join(import.meta.dirname, '..', 'docs', 'pictures'))

await using cleanup = new AsyncDisposableStack()
const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
const stage = await startPageStage(cleanup)
const link = await stage.loginLink()
const tab = await openTab(browser, link, { viewport: { width: 1160, height: 444 }, deviceScaleFactor: 1.5 })

async function take(name: string): Promise<void> {
  for (const colorScheme of ['light', 'dark'] as const) {
    await tab.page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    const path = join(folder, `${name}-${colorScheme}.png`)
    await tab.page.screenshot({ path })
    console.log(path)
  }
}

// Members that are processes of their own take long enough to be seen while they start.
await stage.pool('ci', 8, { backend: { type: 'embedded', embedded: { isolation: 'process', storage: 'memory' } } })
for (const alias of ['first', 'second']) await stage.api.call('createLease', { body: { pool: 'ci', alias } })
await tab.see('8 warm clusters, 2 leased')
await stage.patchPool('ci', { cluster: { version: 'v1.36.0' } })
// A hidden tab stops following changes, so both themes show the same moment.
await tab.page.evaluate(`new Promise((resolve, reject) => setTimeout(reject, 120000, 'the upgrade was not seen') && new MutationObserver((_, observer) => {
  const count = (selector) => document.querySelectorAll(selector).length
  if (count('.lane-ready .good') < 3 || count('.lane-ready .outdated') === 0 || count('.lane-creating .tile') === 0) return
  Object.defineProperty(document, 'hidden', { value: true })
  document.dispatchEvent(new Event('visibilitychange'))
  resolve(observer.disconnect())
}).observe(document.body, { subtree: true, childList: true }))`)
await take('pools')
await tab.page.reload()

await stage.machinesTake('1s')
await tab.page.setViewportSize({ width: 1160, height: 876 })
await tab.go('clusters/demo')
await tab.see('Running')
const settings = { workers: { offering: 'large' } }
await stage.api.call('createOperation', { body: { cluster: 'demo', type: 'Rollout', settings } })
await tab.see(/[12] of 5 nodes done/)
await stage.machinesTake('10m')
await tab.see(/^Stopping for [3-9]s/)
await take('rollout')
