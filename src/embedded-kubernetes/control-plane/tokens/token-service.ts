/**
 * Gives the server access to ServiceAccount tokens. The code that issues and verifies them is loaded on first use,
 * because many servers never need it.
 */
import type { Core } from '../registry/core.ts'
import type { SecretTokens } from './secret-tokens.ts'
import type { ServiceAccountTokens } from './service-account-tokens.ts'
import { isTokenSecret } from './token-secret.ts'
import { ISSUER, type TokenVerdict } from './verdict.ts'

interface TokenServiceOptions {
  /** The private signing key in PEM format. By default, one is generated and kept in the store. */
  readonly key: string | undefined
  /** The CA that clients of this server trust, in PEM format. */
  readonly rootCa: string
}

export class TokenService {
  /** The issuer of ServiceAccount tokens, which is also the audience that identifies this server. */
  readonly issuer: string
  readonly #core: Core
  readonly #options: TokenServiceOptions
  #tokens: ServiceAccountTokens | undefined
  #loading: Promise<ServiceAccountTokens> | undefined
  #secrets: SecretTokens | undefined
  #stopWatch: () => void = () => undefined
  #stopped = false

  constructor(core: Core, options: TokenServiceOptions) {
    this.issuer = core.issuer ?? ISSUER
    this.#core = core
    this.#options = options
  }

  /** Starts populating ServiceAccount token Secrets. */
  start(): void {
    const { store } = this.#core
    this.#stopWatch = store.watch('secrets', ({ entry }) => {
      if (isTokenSecret(entry)) this.#serveSecrets()
    })
    for (const entry of store.collection('secrets').entries()) {
      if (!isTokenSecret(entry)) continue
      this.#serveSecrets()
      break
    }
  }

  stop(): void {
    this.#stopped = true
    this.#secrets?.stop()
  }

  load(): Promise<ServiceAccountTokens> {
    this.#loading ??= this.#load()
    return this.#loading
  }

  /** Verifies a ServiceAccount token for the given audiences. The result is a promise only if the token is not cached yet. */
  verify(token: string, audiences: readonly string[]): TokenVerdict | Promise<TokenVerdict> {
    return this.#tokens?.verify(token, audiences) ?? this.load().then((tokens) => tokens.verify(token, audiences))
  }

  async #load(): Promise<ServiceAccountTokens> {
    const { ServiceAccountTokens } = await import('./service-account-tokens.ts')
    this.#tokens = new ServiceAccountTokens(this.#core, this.#options.key)
    return this.#tokens
  }

  #serveSecrets(): void {
    this.#stopWatch()
    this.#startSecrets().catch((error: unknown) => this.#core.onError(error, 'tokens for Secrets'))
  }

  async #startSecrets(): Promise<void> {
    const tokens = await this.load()
    const { SecretTokens } = await import('./secret-tokens.ts')
    if (this.#stopped || this.#secrets !== undefined) return
    this.#secrets = new SecretTokens(this.#core, tokens, this.#options.rootCa)
    this.#secrets.start()
  }
}
