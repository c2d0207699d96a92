/** `npm run pictures` takes the pictures of the demo and of the web page. It needs Debian's packages chromium, fonts-inter and fonts-dejavu-core. */
import { join, resolve } from 'node:path'
import { launchBrowser, openTab } from '../test/support/harness/browser.ts'
import { startPageStage } from '../test/support/harness/page-stage.ts'
import { ok, ROOT } from '../test/support/run.ts'

const folder = resolve(process.argv[2] ?? join(import.meta.dirname, '..', 'docs', 'pictures'))

await using cleanup = new AsyncDisposableStack()
const browser = cleanup.adopt(await launchBrowser(), (it) => it.close())
await takeDemo()
const stage = await startPageStage(cleanup)
const link = await stage.loginLink()
const tab = await openTab(browser, link, { viewport: { width: 1160, height: 444 }, deviceScaleFactor: 1.5 })

/** Shows what a real run prints on a terminal. It leaves out the routine steps of each node. */
async function takeDemo(): Promise<void> {
  const options = { cwd: ROOT, env: { NO_COLOR: '' }, timeoutMs: 600_000 }
  const printed = await ok(
    'script',
    ['--quiet', '--return', '--command', 'stty cols 132; node bin/kobe.js demo', '/dev/null'],
    options,
  )
  const html = printed
    .trimEnd()
    .replace(/(?:^ {2}\d\d:\d\d:\d\d (?!.*(?:done in|waiting|failed|suspect|succeeded)).*\r\n)+/gm, '  ...\n')
    .replace(/[&<]/g, (sign) => `&#${sign.charCodeAt(0)};`)
    .split('\u001b[')
    .map((part, index) => (index === 0 ? part : part.replace(/^(\d+)m/, '</span><span class="sgr$1">')))
  const page = await browser.newPage({ viewport: { width: 1160, height: 400 }, deviceScaleFactor: 1.5 })
  await page.setContent(`<style>
    pre { margin: 0; padding: 20px 24px; border-radius: 8px; background: #14181f; color: #b9c2cf; overflow: hidden; text-overflow: ellipsis;
      font: 13.5px/1.35 'DejaVu Sans Mono', monospace }
    .sgr1 { color: #fff; font-weight: bold } .sgr32 { color: #6fdd8b } .sgr33 { color: #f2cc60 }
  </style><pre><span>${html.join('')}</span></pre>`)
  const path = join(folder, 'demo.png')
  await page.locator('pre').screenshot({ path, omitBackground: true })
  console.log(path)
}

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
