/** The objects that a stateless operator shares with the chart (deploy/chart/templates). */
export const SERVICE = 'kobe'
/** The Service annotation that holds the release's current `publicUrl`. */
export const PUBLIC_URL_ANNOTATION = 'kobe.kunobi.ninja/public-url'
export const CA_SECRET = 'kobe-ca'
/** The self-issued certificate, for an Ingress. */
export const INGRESS_SECRET = 'kobe-ingress-tls'
/** The Secret with the admin's token and client config, and the AccessPolicy for that token. */
export const ADMIN = 'kobe-admin'
/** The address and CA for clients in pods. */
export const CLIENT_CONFIG_MAP = 'kobe-client'
/** Where the chart's notes tell users to forward the Service when it has no public URL. */
export const PORT_FORWARD_URL = 'https://localhost:7443'
