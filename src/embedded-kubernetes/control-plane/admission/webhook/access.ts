/**
 * Defines the options that say at which addresses admission and conversion webhooks may be called. The addresses are
 * restricted because any client that can write a webhook configuration could otherwise make the server connect
 * anywhere.
 */
import type * as k8s from '../../../../api/builtin/generated/types.ts'

export interface WebhookOptions {
  /**
   * The IP addresses and CIDR ranges that a webhook's `url` or ExternalName Service may resolve to. The default is
   * none. Loopback, link-local and known cloud metadata addresses need an entry of their own, because a wider range
   * does not allow them. The list is read again for each call.
   */
  readonly allow?: readonly string[]
  /** The text that tells a client how to allow its webhook's address. It is added to the error if the address is not allowed. */
  readonly advice?: string
  /**
   * What happens to an admission webhook whose Service has no running pod. With `skip`, the default, the webhook is
   * skipped with a warning. With `fail`, the call fails and the webhook's failure policy applies.
   */
  readonly unserved?: 'skip' | 'fail'
  /** Limits `unserved: 'skip'` to the Services for which this function returns true. */
  readonly maySkip?: (reference: ServiceReference) => boolean
  readonly onSkip?: (webhook: string) => void
  /**
   * Returns the IP address and port at which the pods of a Service answer, or undefined if no pod runs. Without this
   * option, no Service has a running pod. The address need not be in `allow`, unless it is a loopback, link-local or
   * cloud metadata address.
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
  /** The signal that is aborted when the API server closes. */
  readonly closed: AbortSignal
}

/** The `clientConfig` of a webhook. */
export type ClientConfig = k8s.WebhookClientConfig

export interface ConversionWebhook {
  readonly clientConfig: ClientConfig
  readonly conversionReviewVersions: readonly string[]
}
