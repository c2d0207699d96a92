/**
 * Generates the keys and certificates of a vkobe member, keyed by file name. The certificates are valid for as long as
 * their CA, which is ten years.
 */
import { generateKeyPair } from 'node:crypto'
import { promisify } from 'node:util'
import { FRONT_PROXY_USER, METRICS_SERVICE } from '../../core/sync/server-settings.ts'
import {
  createPki,
  type IssuedCertificate,
  issueClientCertificate,
  issueServingCertificate,
  type Pki,
  renderKubeconfig,
} from '../../pki/index.ts'
import { settingsOf, type VkobeInput } from './render/input.ts'

export async function newAuthorities(input: VkobeInput): Promise<Record<string, string>> {
  const [cluster, frontProxy, etcd, signing] = await Promise.all([
    createPki({ hosts: apiHosts(input) }),
    createPki({ commonName: 'front-proxy-ca', hosts: [] }),
    createPki({ commonName: 'etcd-ca', hosts: [] }),
    // The ServiceAccount signing key is RSA, because services that verify a cluster's tokens often support only RS256.
    promisify(generateKeyPair)('rsa', {
      modulusLength: 2048,
      privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
      publicKeyEncoding: { type: 'spki', format: 'pem' },
    }),
  ])
  const server = `https://127.0.0.1:${settingsOf(input).proxyPort}`
  const kubeconfig = async (user: string, groups?: string[]): Promise<string> => {
    const { cert: clientCert, key: clientKey } = await client(cluster, user, groups)
    return renderKubeconfig({ name: input.name, server, caCert: cluster.caCert, clientCert, clientKey })
  }
  return {
    ...files('server-ca', { cert: cluster.caCert, key: cluster.caKey }),
    ...files('admin', { cert: cluster.adminCert, key: cluster.adminKey }),
    ...files('apiserver', { cert: cluster.servingCert, key: cluster.servingKey }),
    ...files('kubelet-client', await client(cluster, 'kube-apiserver-kubelet-client')),
    ...files(
      'syncer',
      await issueServingCertificate({
        ...cluster,
        hosts: [`${METRICS_SERVICE.name}.${METRICS_SERVICE.namespace}.svc`],
      }),
    ),
    'sa.key': signing.privateKey,
    'sa.pub': signing.publicKey,
    'controller-manager.conf': await kubeconfig('system:kube-controller-manager'),
    // The syncer is in `system:masters`, because the guest cluster's administrator cannot revoke that group's rights.
    'syncer.conf': await kubeconfig('kobe-syncer', ['system:masters']),
    'front-proxy-ca.crt': frontProxy.caCert,
    ...files('front-proxy-client', await client(frontProxy, FRONT_PROXY_USER)),
    'etcd-ca.crt': etcd.caCert,
    ...files('etcd', { cert: etcd.servingCert, key: etcd.servingKey }),
    ...files('etcd-client', { cert: etcd.adminCert, key: etcd.adminKey }),
  }
}

const client = ({ caCert, caKey }: Pki, user: string, groups: string[] = []): Promise<IssuedCertificate> =>
  issueClientCertificate({ caCert, caKey, user, groups })

const files = (name: string, { cert, key }: IssuedCertificate): Record<string, string> => ({
  [`${name}.crt`]: cert,
  [`${name}.key`]: key,
})

function apiHosts({ name, namespace, cluster, apiIp }: VkobeInput): string[] {
  const onHost = `${name}-api.${namespace}.svc`
  const inGuest = ['', '.default', '.default.svc', '.default.svc.cluster.local'].map((end) => `kubernetes${end}`)
  return [apiIp, onHost, `${onHost}.${cluster.clusterDomain ?? 'cluster.local'}`, ...inGuest]
}
