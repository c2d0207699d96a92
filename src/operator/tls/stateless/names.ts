/** The names of the objects that both a stateless operator and the Helm chart (deploy/chart/templates) use. */
export const SERVICE = 'kobe'
/** The Service annotation that holds the Helm release's current `publicUrl`. */
export const PUBLIC_URL_ANNOTATION = 'kobe.kunobi.ninja/public-url'
export const CA_SECRET = 'kobe-ca'
/** The Secret in which the operator publishes its self-issued certificate for an Ingress. */
export const INGRESS_SECRET = 'kobe-ingress-tls'
/** The name of both the Secret with the admin's token and client config, and the AccessPolicy for that token. */
export const ADMIN = 'kobe-admin'
/** The ConfigMap that publishes the operator's address and CA for clients in pods. */
export const CLIENT_CONFIG_MAP = 'kobe-client'
/** The local URL to which the chart's notes tell users to port-forward the Service when it has no public URL. */
export const PORT_FORWARD_URL = 'https://localhost:7443'
