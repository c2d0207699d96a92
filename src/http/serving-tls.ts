/** What the HTTPS listener presents, and what clients are told to trust. All values are PEM. */
export interface ServingTls {
  readonly cert: string
  readonly key: string
  /** Without it, clients use their system CAs. */
  readonly ca?: string
  /** The address that goes with the certificate, where that can change. */
  readonly publicUrl?: string
  /** For clients that come by the Service's name or a port-forward, which a public certificate cannot cover. */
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

/** A client that came by an internal name keeps using it: it may have no route to the public URL. */
export function clientEndpoint({ ca, internal }: ServingTls, publicUrl: string, host?: string): ClientEndpoint {
  const asked = host === undefined ? null : URL.parse(`https://${host}`)
  if (asked !== null && internal?.hosts.includes(asked.hostname)) return { publicUrl: asked.origin, caPem: internal.ca }
  return { publicUrl, caPem: ca }
}
