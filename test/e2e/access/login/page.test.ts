/** The web page's single sign-on, in Chromium. */
import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { examplePolicy } from '../../../support/fixtures/login-policies.ts'
import { launchBrowser, openTab, type Tab } from '../../../support/harness/browser.ts'
import { type LoginServer, startLoginServer } from '../../../support/harness/login-server.ts'
import { needs } from '../../../support/needs.ts'

const SESSION = 'JSON.parse(sessionStorage.getItem("kobe.session"))'

describe.runIf(needs('kubectl', 'chromium'))('single sign-on on the web page', () => {
  let server: LoginServer
  let browser: Browser
  beforeAll(async () => {
    ;[server, browser] = await Promise.all([startLoginServer(), launchBrowser()])
    await server.add(examplePolicy('people', { issuer: server.issuer.url }))
  }, 180_000)
  afterAll(() => Promise.all([browser.close(), server[Symbol.asyncDispose]()]))

  async function signOn({ page, press }: Tab, name: string): Promise<void> {
    await press('Log in with single sign-on')
    await page.locator('[name=login]').fill(name)
    await page.locator('[name=password]').fill('any')
    await press('Sign-in')
    await press('Continue')
  }
  const change = async ({ page }: Tab, fields: object): Promise<void> => {
    await page.evaluate(
      `sessionStorage.setItem("kobe.session", JSON.stringify({ ...${SESSION}, ...${JSON.stringify(fields)} }))`,
    )
    await page.reload()
  }

  test('returns to the view, renews an expired token once, and logs out when the issuer refuses', async () => {
    await using tab = await openTab(browser, `${server.endpoint}/#/pools/ci-small`)
    await tab.see('Log in with single sign-on')
    expect(await tab.audit()).toEqual([])
    await signOn(tab, 'ada')
    await tab.see('ada@example.com')
    expect(tab.page.url()).toBe(`${server.endpoint}/#/pools/ci-small`)

    const token = await server.issuer.sign({ aud: 'kobe-cli', exp: 1 })
    server.issuer.requests.length = 0
    await change(tab, { token })
    await tab.see('Members')
    expect(await tab.page.evaluate(`${SESSION}.token`)).not.toBe(token)
    expect(server.issuer.requests).toEqual(['/token'])

    await change(tab, { token, refreshToken: 'revoked' })
    await tab.see('Kobe no longer accepts your token')
    expect(await tab.page.evaluate('sessionStorage.length + localStorage.length')).toBe(0)
    expect(tab.problems).toEqual([])
    expect(tab.requests.filter((url) => !url.startsWith('http://127.0.0.1:') && !url.startsWith('data:'))).toEqual([])
  })

  test('logging out revokes the refresh token', async () => {
    await using tab = await openTab(browser, server.endpoint)
    await signOn(tab, 'ada')
    await tab.see('ada@example.com')
    const body = JSON.stringify({ refreshToken: await tab.page.evaluate(`${SESSION}.refreshToken`) })
    const [revocation] = await Promise.all([tab.page.waitForResponse(/oidc\/revoke$/), tab.press('Log out')])
    expect(await revocation.json()).toEqual({ revoked: true })
    const headers = { 'content-type': 'application/json' }
    const renewal = await fetch(`${server.endpoint}/oidc/token`, { method: 'POST', headers, body })
    expect(await renewal.json()).toMatchObject({ reason: 'login_refused' })
  })

  test('says why somebody without a rule is refused, and takes no answer that it did not ask for', async () => {
    await using tab = await openTab(browser, `${server.endpoint}/?code=stolen&state=chosen`)
    await tab.see('This login was not begun in this tab')
    expect(tab.requests.join()).not.toContain('oidc/token')
    await signOn(tab, 'eve')
    await tab.see('no rule matches')
  })
})
