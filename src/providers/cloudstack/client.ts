/** A client for the CloudStack API that signs its requests. Every request is a POST, which keeps keys and signatures out of access logs. */
import { parseDuration } from '../../api/duration.ts'
import { API_KEY, type CloudStackSettings, SECRET_KEY } from '../../api/v1alpha1/cloudstack-settings.ts'
import { parseCloudStackSettings } from '../../api/v1alpha1/parse-cloudstack-settings.ts'
import { isRecord } from '../../base/is-record.ts'
import { once } from '../../base/once.ts'
import { parseJson } from '../../base/parse-json.ts'
import { cloudStackSignature, cloudStackTime } from '../../net/cloudstack-signature.ts'
import { type OutsideResponse, RequestError, request } from '../../net/request.ts'
import { type ClusterTarget, ProviderError } from '../provider.ts'
import { type ProviderDeps, readSecret, readSecretKeys } from '../read-secret.ts'
import { CloudStackError } from './errors.ts'
import { invalidResponse, type Listing } from './responses.ts'

/** The parameters of a command. Names must be in lower case, except for the keys of a map. Undefined values are not sent. */
export type Params = Readonly<Record<string, string | number | boolean | undefined>>

/** How long a signed request is valid. CloudStack can be set to refuse more than 15 minutes, so 10 leaves room for clock skew. */
const EXPIRES_IN_MS = 600_000
const MAX_RESPONSE_BYTES = 64 * 2 ** 20

/**
 * A CloudStack client. It reads its keys once, and is used for at most one reconcile, so that rotated keys apply soon.
 * A failed request throws ProviderError.
 */
export class CloudStackClient {
  readonly deps: ProviderDeps
  readonly target: ClusterTarget
  readonly settings: CloudStackSettings
  readonly #listings = new Map<string, Promise<unknown[]>>()

  constructor(deps: ProviderDeps, target: ClusterTarget) {
    this.deps = deps
    this.target = target
    this.settings = parseCloudStackSettings(target.config['cloudstack'], (why) => new ProviderError('Refused', why))
  }

  /** Parameters that make a list include everything the account may see in the project, or outside of projects. */
  get scope(): Params {
    return { listall: true, projectid: this.settings.projectId }
  }

  /** Runs a command and returns the object inside its `...response` envelope, whose key does not always match the command's name. */
  async call(command: string, params: Params): Promise<Record<string, unknown>> {
    const { status, text } = await this.#post(command, params)
    const json = parseJson(text)
    const body = Object.entries(isRecord(json) ? json : {}).find(([key]) => /response$/i.test(key))?.[1]
    if (status === 429) throw new CloudStackError(command, status, body)
    if (!isRecord(body)) throw invalidResponse(`HTTP ${status} without an API response; is the URL its /client/api?`)
    if (status !== 200) throw new CloudStackError(command, status, body)
    return body
  }

  /** Returns the items of all pages. The server's page limit is configurable, so the first page's length is used as the page size. */
  async list<T>({ command, key, parse }: Listing<T>, params: Params = {}): Promise<T[]> {
    const first = await this.call(command, params)
    const items = parse(first[key] ?? [])
    const pagesize = items.length
    for (let page = 2; pagesize > 0 && items.length < Number(first['count']); page += 1) {
      const more = parse((await this.call(command, { ...params, page, pagesize }))[key] ?? [])
      if (more.length === 0) break
      items.push(...more)
    }
    return items
  }

  /**
   * Lists like `list`, but caches the result in this client. Use it for catalogs, such as zones and offerings, that are
   * needed for each VM.
   */
  listOnce<T>(listing: Listing<T>, params: Params = {}): Promise<readonly T[]> {
    const key = JSON.stringify([listing.command, params])
    return this.#listings.getOrInsertComputed(key, () => this.list(listing, params)) as Promise<T[]>
  }

  secretKeys(name: string): Promise<(key: string) => string> {
    return readSecretKeys(this.deps.client, this.target, name)
  }

  readonly #credentials = once(async () => {
    const { secretRef, caSecretRef } = this.settings
    const secret = await this.secretKeys(secretRef.name)
    const ca = caSecretRef && (await readSecret(this.deps.client, this.target, caSecretRef))
    return { apikey: secret(API_KEY).trim(), secretKey: secret(SECRET_KEY).trim(), ca }
  })

  async #post(command: string, params: Params): Promise<OutsideResponse> {
    const { url, timeout } = this.settings
    const { apikey, secretKey, ca } = await this.#credentials()
    const expires = cloudStackTime(this.deps.clock.now() + EXPIRES_IN_MS)
    const form = new URLSearchParams({ command, apikey, response: 'json', signatureversion: '3', expires })
    for (const [name, value] of Object.entries(params)) if (value !== undefined) form.set(name, String(value))
    form.set('signature', cloudStackSignature(form, secretKey))
    const signal = AbortSignal.timeout(parseDuration(timeout) ?? 0)
    const headers = { 'content-type': 'application/x-www-form-urlencoded; charset=UTF-8' }
    try {
      return await request(url, {
        body: form.toString(),
        headers,
        signal,
        ca,
        proxy: undefined,
        maxResponseBytes: MAX_RESPONSE_BYTES,
      })
    } catch (cause) {
      if (!(cause instanceof RequestError)) throw cause
      const why = signal.aborted ? `within ${timeout}` : `(${cause.message})`
      const message = `CloudStack ${command}: no answer from ${new URL(url).origin} ${why}`
      throw new ProviderError('Transient', message, { cause })
    }
  }
}
