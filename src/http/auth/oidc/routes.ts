/**
 * Serves the routes with which people log in through OIDC. Command-line clients only ask for the issuer here and then
 * talk to it directly. The web page may connect only to Kobe, and many issuers refuse cross-origin requests, so Kobe
 * relays the page's token requests. Kobe stores none of the tokens.
 */
import type { Static } from '@sinclair/typebox'
import type { FastifyInstance } from 'fastify'
import { flag, object, optional, text } from '../../../api/field.ts'
import type { OidcAuth } from '../../../api/v1alpha1/access-policy.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { createKeyedLimit } from '../../../base/token-bucket.ts'
import { isPrivateChannel } from '../../../net/private-channel.ts'
import type { HttpDeps } from '../../deps.ts'
import { ApiError, invalidRequest } from '../../errors.ts'
import { BODY_ERRORS, errorResponses } from '../../server/openapi.ts'
import { array } from '../../server/schema.ts'
import { policiesOf } from '../methods.ts'
import { issuerUnavailable } from '../refusal.ts'
import { askIssuer, createIssuers, type Issuers } from './issuer.ts'
import { whyUnusable } from './verifier.ts'

const DEFAULT_SCOPES = ['openid', 'profile', 'email', 'offline_access']
/** The rate limit on requests that are relayed to the issuer. All callers share it, because behind an ingress they have one address. */
const RELAYS = { perSecond: 10, burst: 100, maxKeys: 1 }

const LOGIN_FIELDS = {
  issuer: text('URL of the issuer.'),
  clientId: text('ID of a public client.'),
  audience: optional(text('The audience to ask for; absent if it is the client ID.')),
  scopes: array('The scopes to ask for.', text('One scope.')),
}
const Grant = object('Either the three fields of a code, or `refreshToken`.', {
  code: optional(text('The authorization code.', { maxLength: 8192 })),
  codeVerifier: optional(text('The PKCE verifier of the authorization code.', { maxLength: 128 })),
  redirectUri: optional(text('The address to which the issuer sent the authorization code.', { maxLength: 2048 })),
  refreshToken: optional(
    text('The refresh token from an earlier response of `POST /oidc/token`.', { maxLength: 16_384 }),
  ),
})
const Tokens = object("The issuer's tokens.", {
  idToken: text('The bearer token for this API.'),
  refreshToken: optional(text('Renews it.')),
})

const schemaOf = (operationId: string, summary: string, answer: object, ...errors: ApiError['reason'][]) => ({
  tags: ['status'],
  operationId,
  summary,
  response: { 200: answer, ...errorResponses('auth_discovery_not_found', 'starting', ...errors) },
})
const DISCOVERY = schemaOf('getAuthDiscovery', 'How to log in with OpenID Connect', object('The login.', LOGIN_FIELDS))
const AUTHORIZATION = schemaOf(
  'getOidcAuthorization',
  'Where a browser logs in',
  object('The login.', { ...LOGIN_FIELDS, authorizationEndpoint: text('Where the code flow begins.') }),
  'issuer_unavailable',
)
const TOKEN_ERRORS = [...BODY_ERRORS, 'login_refused', 'rate_limited', 'server_busy', 'issuer_unavailable'] as const
const TOKEN = {
  ...schemaOf('redeemOidcGrant', "Get a browser's tokens from the issuer", Tokens, ...TOKEN_ERRORS),
  body: Grant,
}
const Revocation = object('What to revoke.', {
  refreshToken: text('The refresh token from an earlier response of `POST /oidc/token`.', { maxLength: 16_384 }),
})
const Revoked = object('The result.', { revoked: flag('False if the issuer has no revocation endpoint.') })
const REVOKE = {
  ...schemaOf('revokeOidcToken', "Revoke a browser's refresh token at the issuer", Revoked, ...TOKEN_ERRORS),
  body: Revocation,
}

export function oidcRoutes(app: FastifyInstance, deps: HttpDeps): void {
  const issuers = createIssuers(deps)
  const waitMs = createKeyedLimit(RELAYS, () => deps.clock.monotonic())
  const countRelay = (): void => {
    if (waitMs('all') > 0)
      throw new ApiError('rate_limited', { detail: 'Too many logins at once', retryAfterSeconds: 1 })
  }
  app.get('/.well-known/kunobi-auth', { schema: DISCOVERY }, async () => viewOf(loginOf(deps)))
  app.get('/oidc/authorization', { schema: AUTHORIZATION }, async () => {
    const oidc = pageLoginOf(deps)
    return { ...viewOf(oidc), authorizationEndpoint: await endpointOf(issuers, oidc, 'authorization_endpoint') }
  })
  app.post<{ Body: Static<typeof Grant> }>('/oidc/token', { schema: TOKEN }, async ({ body }, reply) => {
    const oidc = pageLoginOf(deps)
    const form = new URLSearchParams({ ...grantOf(body), client_id: oidc.clientId })
    countRelay()
    reply.header('cache-control', 'no-store')
    const answer = await relay(oidc, await endpointOf(issuers, oidc, 'token_endpoint'), form)
    const { id_token: idToken, refresh_token: refreshToken } = answer.json
    if (typeof idToken !== 'string') throw refusalOf(answer, 'no ID token')
    return typeof refreshToken === 'string' ? { idToken, refreshToken } : { idToken }
  })
  app.post<{ Body: Static<typeof Revocation> }>('/oidc/revoke', { schema: REVOKE }, async ({ body }) => {
    const oidc = pageLoginOf(deps)
    countRelay()
    if ((await issuers.discovery(oidc).get())['revocation_endpoint'] === undefined) return { revoked: false }
    const form = { token: body.refreshToken, token_type_hint: 'refresh_token', client_id: oidc.clientId }
    const answer = await relay(oidc, await endpointOf(issuers, oidc, 'revocation_endpoint'), new URLSearchParams(form))
    if (answer.status >= 300) throw refusalOf(answer, 'not revoked')
    return { revoked: true }
  })
}

type Login = OidcAuth & { readonly clientId: string }

/** Returns the OIDC settings with which people log in: those of the first usable AccessPolicy that has a client ID. */
function loginOf(deps: HttpDeps): Login {
  const missing = deps.notReady?.()
  if (missing !== undefined) throw new ApiError('starting', { detail: missing, retryAfterSeconds: 1 })
  const login = policiesOf(deps)
    .map(({ spec }) => spec.auth.oidc)
    .find((oidc): oidc is Login => oidc?.clientId !== undefined && whyUnusable(oidc) === undefined)
  if (login === undefined) throw new ApiError('auth_discovery_not_found')
  return login
}

/**
 * Matches the URL of a Keycloak issuer, from which the web page does not request `offline_access` by default. Keycloak
 * renews an ordinary session without that scope. With it, a browser tab would get a token that outlasts the session by
 * 30 days.
 */
const KEYCLOAK_ISSUER = /\/realms\/[^/]+\/?$/

function pageLoginOf(deps: HttpDeps): Login {
  const login = loginOf(deps)
  const { issuer, clientId, scopes = DEFAULT_SCOPES, pageClientId = clientId, pageScopes } = login
  const needed = KEYCLOAK_ISSUER.test(issuer) ? scopes.filter((scope) => scope !== 'offline_access') : scopes
  return { ...login, clientId: pageClientId, scopes: pageScopes ?? needed }
}

/**
 * Returns the login settings for clients. `audience` is left out if the client ID is an accepted audience, because
 * clients send it on as a resource indicator, and issuers reject an indicator that they do not know.
 */
function viewOf({ issuer, clientId, audience, scopes = DEFAULT_SCOPES }: Login) {
  const [other] = audience.includes(clientId) ? [] : audience
  return { issuer, clientId, scopes, ...(other !== undefined && { audience: other }) }
}

async function endpointOf(issuers: Issuers, oidc: Login, name: string): Promise<string> {
  const url = (await issuers.discovery(oidc).get())[name]
  if (typeof url === 'string' && isPrivateChannel(url)) return url
  throw issuerUnavailable(`The discovery document of the issuer has no https URL as \`${name}\``)
}

function grantOf({ code, codeVerifier, redirectUri, refreshToken }: Static<typeof Grant>): Record<string, string> {
  if (refreshToken !== undefined) return { grant_type: 'refresh_token', refresh_token: refreshToken }
  if (code && codeVerifier && redirectUri)
    return { grant_type: 'authorization_code', code, code_verifier: codeVerifier, redirect_uri: redirectUri }
  throw invalidRequest('body', 'Send `code`, `codeVerifier` and `redirectUri`, or `refreshToken`')
}

interface IssuerAnswer {
  readonly status: number
  readonly json: Readonly<Record<string, unknown>>
}

async function relay(oidc: Login, url: string, form: URLSearchParams): Promise<IssuerAnswer> {
  const { status, json = {} } = await askIssuer(oidc, url, form).catch((error: unknown) => {
    throw issuerUnavailable(errorMessage(error))
  })
  if (status >= 500) throw issuerUnavailable(`The issuer answers ${status}`)
  return { status, json }
}

function refusalOf({ status, json: { error, error_description: description } }: IssuerAnswer, otherwise: string) {
  const detail = `The issuer answers ${status}: ${String(description ?? error ?? otherwise).slice(0, 200)}`
  return new ApiError('login_refused', { detail })
}
