/** The web page in a real Chromium. */
import axe from 'axe-core'
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from 'playwright-core'
import { findChromium } from '../../../scripts/assets/tools.ts'

const PATIENCE_MS = 90_000

export const launchBrowser = (): Promise<Browser> => chromium.launch({ executablePath: findChromium() ?? 'chromium' })

export interface Tab extends AsyncDisposable {
  readonly page: Page
  /** Uncaught errors, alerts, and violations of the content security policy. */
  readonly problems: string[]
  /** The URL of every request. */
  readonly requests: string[]
  /** Waits until the text is shown, and returns the first element that has it. */
  see(text: string | RegExp): Promise<Locator>
  press(button: string): Promise<void>
  /** Fills in the open dialog by the labels of its fields, and presses one of its buttons. */
  answer(fields: Readonly<Record<string, string>>, button: string): Promise<void>
  /** Shows a view, such as `pools/ci`. */
  go(view: string): Promise<void>
  logIn(token: string): Promise<void>
  /** What axe finds in both themes, and whether the view is too wide for a phone. */
  audit(): Promise<string[]>
}

/** Each tab has a browser profile of its own. */
export async function openTab(browser: Browser, url: string, options: BrowserContextOptions = {}): Promise<Tab> {
  const context = await browser.newContext({ viewport: { width: 1200, height: 800 }, locale: 'en-GB', ...options })
  context.setDefaultTimeout(PATIENCE_MS)
  const page = await context.newPage()
  const [problems, requests]: [string[], string[]] = [[], []]
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('dialog', (dialog) => problems.push(`alert: ${dialog.message()}`))
  page.on('console', (line) => /Content.Security.Policy|Trusted/i.test(line.text()) && problems.push(line.text()))
  page.on('request', (request) => requests.push(request.url()))
  await page.goto(url)
  const tab: Tab = {
    page,
    problems,
    requests,
    async see(text) {
      const found = page.getByText(text).filter({ visible: true }).first()
      await found.waitFor().catch(async (cause) => {
        throw new Error(`${text} did not appear in:\n${await page.locator('body').ariaSnapshot()}`, { cause })
      })
      return found
    },
    press: (name) => page.getByRole('button', { name, exact: true }).first().click(),
    async answer(fields, name) {
      const dialog = page.getByRole('dialog')
      for (const [label, value] of Object.entries(fields))
        await dialog.getByRole('textbox', { name: label }).fill(value)
      await dialog.getByRole('button', { name, exact: true }).click()
    },
    async go(view) {
      await page.goto(new URL(`#/${view}`, page.url()).href)
    },
    async logIn(token) {
      await page.getByLabel('Token').fill(token)
      await tab.press('Log in')
    },
    audit: () => audit(page),
    [Symbol.asyncDispose]: () => context.close(),
  }
  return tab
}

const RUN_AXE = `axe.run({ resultTypes: ['violations'] }).then(({ violations }) =>
  violations.flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => [id, html, failureSummary].join(' '))))`

async function audit(page: Page): Promise<string[]> {
  if (await page.evaluate('typeof axe === "undefined"')) await page.evaluate(axe.source)
  const [findings, size] = [[] as string[], page.viewportSize()!]
  for (const colorScheme of ['dark', 'light'] as const) {
    // Text that is still fading in would have too little contrast.
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    findings.push(...(await page.evaluate<string[]>(RUN_AXE)).map((finding) => `${colorScheme}: ${finding}`))
  }
  await page.setViewportSize({ width: 360, height: 740 })
  const width = await page.evaluate<number>('document.documentElement.scrollWidth')
  await page.setViewportSize(size)
  return width > 360 ? [...findings, `the view is ${width} pixels wide on a phone`] : findings
}
