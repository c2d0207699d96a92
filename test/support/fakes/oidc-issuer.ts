/** The published provider `oidc-provider` on loopback. It stands in for GitHub Actions, and for a company's single sign-on. */
import { generateKeyPairSync, type KeyObject, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { SignJWT } from 'jose'
import Provider, { type Configuration } from 'oidc-provider'

const CLIENT_ID = 'kobe-cli'
const JOB = 'repo:my-org/shop:ref:refs/heads/main'
/** From GitHub's reference of the token's claims. */
const GITHUB_CLAIMS = {
  repository: 'my-org/shop',
  repository_id: '74',
  repository_owner: 'my-org',
  repository_owner_id: '65',
  ref: 'refs/heads/main',
  ref_type: 'branch',
  event_name: 'push',
  run_id: '4711',
  job_workflow_ref: 'my-org/shop/.github/workflows/test.yml@refs/heads/main',
}

export interface TestIssuer extends AsyncDisposable {
  readonly url: string
  /** The path of every request so far. */
  readonly requests: string[]
  /** `down` cuts every connection, `silent` never answers, and `overloaded` answers 503. */
  state: 'up' | 'down' | 'silent' | 'overloaded'
  /** A token of GitHub's shape, which the provider issues. */
  jobToken(audience?: string): Promise<string>
  /** The same shape with claims or a header that the provider would not issue, signed with its key. */
  sign(claims?: object, header?: object): Promise<string>
  /** Publishes a new key in place of the old one. */
  rotate(options?: { keepId: boolean }): void
  /** Does what a person does in a browser, as `name`. Returns the text of the last page. */
  visit(url: string, name?: string): Promise<string>
}

/** `redirectUris` are accepted besides that of command lines. */
export async function startIssuer(
  redirectUris: readonly string[] = [],
  { idTokenSeconds = 3600 } = {},
): Promise<TestIssuer> {
  let key: { readonly kid: string; readonly privateKey: KeyObject }
  let handle: RequestListener
  const server = createServer((request, response) => {
    issuer.requests.push(request.url!.split('?')[0]!)
    if (issuer.state === 'down') request.socket.destroy()
    else if (issuer.state === 'overloaded') response.writeHead(503).end()
    else if (issuer.state === 'up') handle(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const issuer: TestIssuer = {
    url,
    requests: [],
    state: 'up',
    async jobToken(audience = 'kobe') {
      const form = { grant_type: 'client_credentials', client_id: JOB, client_secret: 'secret' }
      const body = new URLSearchParams({ ...form, resource: `urn:audience:${audience}` })
      const answer = (await (await fetch(`${url}/token`, { method: 'POST', body })).json()) as { access_token?: string }
      if (answer.access_token === undefined) throw new Error(JSON.stringify(answer))
      return answer.access_token
    },
    sign(claims = {}, header = {}) {
      const now = Math.floor(Date.now() / 1000)
      return new SignJWT({ ...GITHUB_CLAIMS, iss: url, sub: JOB, aud: 'kobe', iat: now, exp: now + 300, ...claims })
        .setProtectedHeader({ alg: 'RS256', kid: key.kid, ...header })
        .sign(key.privateKey)
    },
    rotate(options) {
      key = { kid: options?.keepId ? key.kid : randomUUID(), ...generateKeyPairSync('rsa', { modulusLength: 2048 }) }
      const jwks = { keys: [{ ...key.privateKey.export({ format: 'jwk' }), kid: key.kid }] }
      const callback = createProvider(url, {
        ...configuration(redirectUris, idTokenSeconds),
        jwks,
      }).callback()
      handle = (request, response) => {
        callback(request, response).catch(() => response.destroy())
      }
    },
    visit,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections()
      await once(server.close(), 'close')
    },
  }
  issuer.rotate()
  return issuer
}

/** The provider warns that its storage and its login pages are for development only. */
function createProvider(url: string, settings: Configuration): Provider {
  const { warn } = console
  console.warn = () => undefined
  try {
    const provider = new Provider(url, settings)
    // Its pages would make a browser load a font from the internet.
    provider.use(async (context, next) => {
      await next()
      if (typeof context.body === 'string') context.body = context.body.replace(/@import url\([^)]*\);/g, '')
    })
    return provider
  } finally {
    console.warn = warn
  }
}

const DEVICE_GRANT = 'urn:ietf:params:oauth:grant-type:device_code'

function configuration(redirectUris: readonly string[], idTokenSeconds: number): Configuration {
  const lasting = ['AccessToken', 'ClientCredentials', 'DeviceCode', 'Grant', 'Interaction', 'RefreshToken', 'Session']
  return {
    clients: [
      {
        client_id: CLIENT_ID,
        token_endpoint_auth_method: 'none',
        grant_types: ['authorization_code', 'refresh_token', DEVICE_GRANT],
        redirect_uris: ['http://localhost:8329/callback', ...redirectUris],
        application_type: 'native',
      },
      {
        client_id: JOB,
        client_secret: 'secret',
        token_endpoint_auth_method: 'client_secret_post',
        grant_types: ['client_credentials'],
        response_types: [],
      },
    ],
    features: {
      clientCredentials: { enabled: true },
      deviceFlow: { enabled: true },
      revocation: { enabled: true },
      resourceIndicators: {
        getResourceServerInfo: (_context, resource) => ({
          scope: '',
          audience: resource.replace('urn:audience:', ''),
          accessTokenFormat: 'jwt',
        }),
      },
    },
    extraTokenClaims: () => GITHUB_CLAIMS,
    claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['groups'] },
    conformIdTokenClaims: false,
    findAccount: (_context, sub) => ({
      accountId: sub,
      claims: () => ({
        sub,
        email: `${sub}@example.com`,
        email_verified: true,
        groups: [sub === 'ada' ? 'developers' : 'guests'],
      }),
    }),
    issueRefreshToken: () => true,
    ttl: { ...Object.fromEntries(lasting.map((name) => [name, 600])), IdToken: idTokenSeconds },
    cookies: { keys: ['for tests'] },
  }
}

/** Follows redirects and submits the first form of each page, on loopback only. */
async function visit(start: string, name = 'ada'): Promise<string> {
  const cookies = new Map<string, string>()
  let [url, body]: [URL, URLSearchParams | null] = [new URL(start), null]
  for (let page = 0; page < 20; page += 1) {
    if (!['127.0.0.1', 'localhost'].includes(url.hostname)) throw new Error(`${url} is not on loopback`)
    const headers = { cookie: [...cookies.values()].join('; ') }
    const response = await fetch(url, { method: body ? 'POST' : 'GET', body, headers, redirect: 'manual' })
    for (const cookie of response.headers.getSetCookie()) cookies.set(cookie.split('=')[0]!, cookie.split(';')[0]!)
    const [text, location] = [await response.text(), response.headers.get('location')]
    const action = /<form[^>]* action="([^"]+)"/.exec(text)?.[1]
    if ((location ?? action) === undefined) return text
    const hidden = [...text.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)].map(([, field, value]) => [
      field,
      value,
    ])
    url = new URL(location ?? action!, url)
    body =
      location === null ? new URLSearchParams({ ...Object.fromEntries(hidden), login: name, password: 'any' }) : null
  }
  throw new Error(`the login at ${start} does not end`)
}
