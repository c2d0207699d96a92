/**
 * Describes the certificates that the HTTPS listener presents and the CA that clients are told to trust. Certificates
 * and keys are in PEM.
 */
export interface ServingTls {
  readonly cert: string
  readonly key: string
  /** The CA that clients are told to trust. If it is absent, they use their system CAs. */
  readonly ca?: string
  /** The public URL that this certificate is for. It is set where the URL can change together with the certificate. */
  readonly publicUrl?: string
  /**
   * A second certificate for clients that connect through the Service's name or a port-forward, which a public
   * certificate cannot cover.
   */
  readonly internal?: {
    readonly hosts: readonly string[]
    readonly cert: string
    readonly key: string
    readonly ca: string
  }
}

export interface ClientEndpoint {
  readonly publicUrl: string
  readonly caPem: string | undefined
}

/**
 * Returns the URL and CA to give to a client. A client that connected through an internal name keeps that name, because
 * it may have no route to the public URL.
 */
export function clientEndpoint({ ca, internal }: ServingTls, publicUrl: string, host?: string): ClientEndpoint {
  const asked = host === undefined ? null : URL.parse(`https://${host}`)
  if (asked !== null && internal?.hosts.includes(asked.hostname)) return { publicUrl: asked.origin, caPem: internal.ca }
  return { publicUrl, caPem: ca }
}
