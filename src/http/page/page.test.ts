import { hash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { createHttpWorld, TOKEN } from '../../../test/support/harness/http-world.ts'
import { createLoginLinks } from './login-links.ts'

const HTML = '<style>a{}</style><script type="module">run("<style>")</script>'
const codeOf = (path: string): string => path.replace('/#login=', '')

describe('the page', () => {
  it('may run only its own script, and is compressed and revalidated', async () => {
    await using world = await createHttpWorld({ deps: { readPage: async () => HTML } })
    const get = (headers: Record<string, string>) => world.app.inject({ url: '/', headers })
    const { headers, rawPayload } = await get({ 'accept-encoding': 'gzip, br' })
    expect(gunzipSync(rawPayload).toString()).toBe(HTML)
    const script = hash('sha256', 'run("<style>")', 'base64')
    expect(headers['content-security-policy']).toContain(`default-src 'none'; script-src 'sha256-${script}';`)
    expect(headers['content-security-policy']).toContain("frame-ancestors 'none'")
    expect((await get({ 'accept-encoding': 'gzip;q=0' })).body).toBe(HTML)
    expect((await get({ 'if-none-match': String(headers.etag) })).statusCode).toBe(304)
  })
})

describe('a login link', () => {
  it('gives a session once, and expires', async () => {
    let now = 0
    await using world = await createHttpWorld({ deps: { loginLinks: createLoginLinks({ now: () => now }) } })
    const create = async () => codeOf((await world.call('POST', '/v1/login/links')).body.path)
    const redeem = async (code: string) =>
      (await world.app.inject({ method: 'POST', url: '/v1/login/links/redeem', payload: { code } })).json()
    const [first, second] = [await create(), await create()]
    const { token } = await redeem(first)
    const asSession = { authorization: `Bearer ${token}` }
    expect((await world.call('GET', '/v1/leases', undefined, asSession)).status).toBe(200)
    // What the page holds is worth nothing to whoever receives it after this process has ended.
    await using restarted = await createHttpWorld({ deps: { loginLinks: createLoginLinks({ now: () => now }) } })
    expect((await restarted.call('GET', '/v1/leases')).status).toBe(200)
    expect((await restarted.call('GET', '/v1/leases', undefined, asSession)).status).toBe(401)
    now = 15 * 60_000
    for (const code of [first, second, '']) expect((await redeem(code)).reason).toBe('login_link_invalid')
    for (const secret of [TOKEN, first, token]) expect(JSON.stringify(world.logs)).not.toContain(secret)
  })

  it('is not offered by an operator that may have other replicas', async () => {
    await using world = await createHttpWorld()
    expect((await world.call('POST', '/v1/login/links')).body.reason).toBe('login_links_unavailable')
    expect((await world.call('GET', '/')).body).toContain('The web page is not built')
  })
})
