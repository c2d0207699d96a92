/** Renders the kubeconfig of a bound lease, with the URL of Kobe's proxy, Kobe's CA and the lease's token. */
interface LeaseKubeconfig {
  readonly leaseName: string
  readonly clusterName: string
  readonly publicUrl: string
  readonly caPem?: string | undefined
  readonly token: string
}

/**
 * Renders the kubeconfig without the YAML library, which would take most of a millisecond per lease. Values are quoted
 * as JSON strings, which are valid YAML.
 */
export function renderLeaseKubeconfig({ leaseName, clusterName, publicUrl, caPem, token }: LeaseKubeconfig): string {
  const lease = JSON.stringify(leaseName)
  const cluster = JSON.stringify(clusterName)
  const server = JSON.stringify(`${publicUrl.replace(/\/+$/, '')}/connect/${leaseName}`)
  const ca = caPem === undefined ? [] : [JSON.stringify(Buffer.from(caPem).toString('base64'))]
  return [
    'apiVersion: v1',
    'kind: Config',
    'clusters:',
    `  - name: ${cluster}`,
    '    cluster:',
    `      server: ${server}`,
    ...ca.map((data) => `      certificate-authority-data: ${data}`),
    'users:',
    `  - name: ${lease}`,
    '    user:',
    `      token: ${JSON.stringify(token)}`,
    'contexts:',
    `  - name: ${lease}`,
    '    context:',
    `      cluster: ${cluster}`,
    `      user: ${lease}`,
    `current-context: ${lease}`,
    '',
  ].join('\n')
}
