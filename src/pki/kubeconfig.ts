/** Renders the text of kubeconfig files. */
interface KubeconfigBase {
  /** The API server's URL, as `https://host:port`. */
  readonly server: string
  /** The name to verify the server's certificate against. Default: the host of `server`. */
  readonly tlsServerName?: string
  /** The certificate of the server's CA, in PEM. */
  readonly caCert: string
  /** The name for the kubeconfig's cluster, user and context. */
  readonly name: string
  /** The namespace of the context. Default: none, which clients treat as `default`. */
  readonly namespace?: string
}

export type KubeconfigOptions = KubeconfigBase &
  ({ readonly clientCert: string; readonly clientKey: string } | { readonly token: string })

/** Returns a kubeconfig in YAML with a single context. It contains a credential, so store it with mode 0600. */
export function renderKubeconfig(options: KubeconfigOptions): string {
  // The YAML is built by hand, so that starting a cluster does not have to load the large YAML library.
  const name = JSON.stringify(options.name)
  const namespace = options.namespace === undefined ? [] : [`    namespace: ${JSON.stringify(options.namespace)}`]
  const lines = [
    'apiVersion: v1',
    'kind: Config',
    'clusters:',
    `- name: ${name}`,
    '  cluster:',
    `    server: ${JSON.stringify(options.server)}`,
    ...(options.tlsServerName === undefined ? [] : [`    tls-server-name: ${JSON.stringify(options.tlsServerName)}`]),
    `    certificate-authority-data: ${base64(options.caCert)}`,
    'users:',
    `- name: ${name}`,
    '  user:',
    ...credentialLines(options),
    'contexts:',
    `- name: ${name}`,
    '  context:',
    `    cluster: ${name}`,
    `    user: ${name}`,
    ...namespace,
    `current-context: ${name}`,
  ]
  return `${lines.join('\n')}\n`
}

function credentialLines(options: KubeconfigOptions): string[] {
  if ('token' in options) return [`    token: ${JSON.stringify(options.token)}`]
  return [
    `    client-certificate-data: ${base64(options.clientCert)}`,
    `    client-key-data: ${base64(options.clientKey)}`,
  ]
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64')
}
