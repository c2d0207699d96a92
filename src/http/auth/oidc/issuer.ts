/**
 * Fetches and caches the endpoints and signing keys that an OIDC issuer publishes. They are fetched when first needed,
 * again after five minutes, and when a token fits no known key. Anybody can send such a token, so the fetches are
 * rate-limited.
 */
import { createLocalJWKSet, type JSONWebKeySet } from 'jose'
import { LRUCache } from 'lru-cache'
import type { OidcAuth } from '../../../api/v1alpha1/access-policy.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { createKeyedLimit } from '../../../base/token-bucket.ts'
import { isPrivateChannel } from '../../../net/private-channel.ts'
import { environmentProxy, RequestError, request, shownUrl } from '../../../net/request.ts'
import type { HttpDeps } from '../../deps.ts'
import { issuerUnavailable } from '../refusal.ts'

/**
 * How long a fetched document is used before it is fetched again, and so how long a withdrawn key is normally still
 * accepted. After a failed fetch, the old document is returned without waiting for the next attempt, until a fetch
 * succeeds or the document is `STALE_MS` old.
 */
const FRESH_MS = 300_000
/** The maximum age of a cached document that is still used while the issuer does not answer. */
const STALE_MS = 12 * 3_600_000
const FETCHES = { perSecond: 0.1, burst: 3, maxKeys: 1 }
const TIMEOUT_MS = 5_000
const MAX_BYTES = 1 << 20
const MAX_ISSUERS = 1_000

type Deps = Pick<HttpDeps, 'clock' | 'log'>
type Json = Readonly<Record<string, unknown>>
export type KeySet = ReturnType<typeof createLocalJWKSet>

/** A cached document of an issuer. Both methods throw `ApiError` `issuer_unavailable` if the document cannot be read. */
export interface Published<T> {
  get(): Promise<T>
  /** Fetches the document again if the rate limit allows it, and otherwise repeats the result of the last fetch. */
  refresh(): Promise<T>
}

export interface Issuers {
  keys(oidc: OidcAuth): Published<KeySet>
  discovery(oidc: OidcAuth): Published<Json>
}

export function createIssuers(deps: Deps): Issuers {
  const cached = <T>(load: (oidc: OidcAuth) => Promise<T>) => {
    const known = new LRUCache<string, Published<T>>({ max: MAX_ISSUERS })
    return (oidc: OidcAuth): Published<T> => {
      const key = JSON.stringify([oidc.issuer, oidc.jwksUrl, oidc.certificateAuthority])
      const published = known.get(key) ?? createPublished(deps, oidc.issuer, () => load(oidc))
      known.set(key, published)
      return published
    }
  }
  return { keys: cached(loadKeys), discovery: cached(async (oidc) => (await discover(oidc)) ?? noDiscovery()) }
}

function createPublished<T>({ clock, log }: Deps, issuer: string, load: () => Promise<T>): Published<T> {
  const waitMs = createKeyedLimit(FETCHES, () => clock.monotonic())
  let last: { readonly value: T; readonly at: number } | undefined
  let failure: string | undefined
  let running: Promise<void> | undefined
  const attempt = async (): Promise<void> => {
    try {
      last = { value: await load(), at: clock.monotonic() }
      failure = undefined
    } catch (error) {
      const why = errorMessage(error)
      if (why !== failure) log.warn({ issuer }, `cannot read what the OIDC issuer publishes: ${why}`)
      failure = why
    }
    running = undefined
  }
  const start = (): void => {
    if (running === undefined && waitMs(issuer) === 0) running = attempt()
  }
  const within = (ms: number): T | undefined => (last && clock.monotonic() - last.at < ms ? last.value : undefined)
  const fail = (): never => {
    throw issuerUnavailable(`Kobe cannot read what ${shownUrl(issuer)} publishes: ${failure}`)
  }
  return {
    async get() {
      const fresh = within(FRESH_MS)
      if (fresh !== undefined) return fresh
      start()
      // After a failed fetch, a usable cached value is returned without waiting, so that an issuer that hangs does not
      // delay every request.
      if (failure === undefined || within(STALE_MS) === undefined) await running
      return within(STALE_MS) ?? fail()
    },
    async refresh() {
      start()
      await running
      return (failure === undefined ? within(STALE_MS) : undefined) ?? fail()
    },
  }
}

export async function loadKeys(oidc: OidcAuth): Promise<KeySet> {
  const url = oidc.jwksUrl ?? (await discover(oidc))?.['jwks_uri'] ?? wellKnown(oidc, 'jwks.json')
  const { status, json } = await askIssuer(oidc, String(url))
  if (status !== 200 || !Array.isArray(json?.['keys']))
    throw new Error(`${shownUrl(String(url))} answers ${status} without a key set`)
  return createLocalJWKSet({ keys: json['keys'] } satisfies JSONWebKeySet)
}

const wellKnown = ({ issuer }: OidcAuth, name: string): string => `${issuer.replace(/\/$/, '')}/.well-known/${name}`

/** Fetches the issuer's discovery document. Returns undefined if the issuer has none. */
async function discover(oidc: OidcAuth): Promise<Json | undefined> {
  const { status, json } = await askIssuer(oidc, wellKnown(oidc, 'openid-configuration'))
  if (status === 404) return undefined
  if (status !== 200 || json === undefined) throw new Error(`its discovery answers ${status} without a document`)
  if (json['issuer'] !== oidc.issuer) throw new Error('its discovery document names another issuer')
  return json
}

function noDiscovery(): never {
  throw new Error('it has no discovery document')
}

/**
 * Sends a GET request to the issuer, or a POST if `form` is given, and returns the status and JSON of the response.
 * Error messages may contain a URL that the issuer has published, but nothing else that it sent.
 */
export async function askIssuer(oidc: OidcAuth, url: string, form?: URLSearchParams) {
  if (!isPrivateChannel(url)) throw new Error(`${shownUrl(url).slice(0, 200)} is not an https URL`)
  try {
    const { status, text } = await request(url, {
      body: form?.toString(),
      headers: {
        accept: 'application/json, application/jwk-set+json',
        ...(form && { 'content-type': 'application/x-www-form-urlencoded' }),
      },
      signal: AbortSignal.timeout(TIMEOUT_MS),
      maxResponseBytes: MAX_BYTES,
      proxy: environmentProxy(new URL(url)),
      ca: oidc.certificateAuthority,
    })
    const json = parseJson(text)
    return { status, json: isRecord(json) ? json : undefined }
  } catch (cause) {
    throw cause instanceof RequestError
      ? new Error(`no answer from ${shownUrl(url)} (${cause.message})`, { cause })
      : cause
  }
}
