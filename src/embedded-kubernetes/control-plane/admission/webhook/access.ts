/** Where the calls to admission and conversion webhooks may lead. Whoever can write a webhook configuration chooses its address. */
import type * as k8s from '../../../../api/builtin/generated/types.ts'

export interface WebhookOptions {
  /**
   * The IP addresses and CIDR ranges that a `url` or an ExternalName Service may lead to. Default: none. A wider range does not
   * include loopback, link-local or metadata addresses; they need an entry of their own. It is read for each call.
   */
  readonly allow?: readonly string[]
  /** Tells a client whose webhook is not allowed how to change that. */
  readonly advice?: string
  /**
   * What happens to an admission webhook behind a Service that no running pod serves. `skip`, the default, passes it over with a
   * warning. With `fail` the call fails, and the webhook's failure policy applies.
   */
  readonly unserved?: 'skip' | 'fail'
  /** Limits `skip` to the Services for which it returns true. */
  readonly maySkip?: (reference: ServiceReference) => boolean
  readonly onSkip?: (webhook: string) => void
  /**
   * Returns the IP address at which the pods of a Service answer, or undefined if none runs. By default none does. The address need not be
   * in `allow`, unless it is one that needs an entry of its own.
   */
  readonly reachService?: (
    reference: ServiceReference,
    service: object,
  ) => Promise<Endpoint | undefined> | Endpoint | undefined
}

export interface ServiceReference {
  readonly namespace: string
  readonly name: string
  readonly port: number
}

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface WebhookAccess {
  readonly options: WebhookOptions
  /** Aborted when the server closes. */
  readonly closed: AbortSignal
}

/** The `clientConfig` of a webhook. */
export type ClientConfig = k8s.WebhookClientConfig

export interface ConversionWebhook {
  readonly clientConfig: ClientConfig
  readonly conversionReviewVersions: readonly string[]
}
