/** Chooses the certificate of the HTTPS listener: the administrator's, or a self-issued one that covers the public URL. */

import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { parseCertificates, readUserFile, type UserFile } from '../../client/user-file.ts'
import { ConfigError } from '../../config.ts'
import type { ServingTls } from '../../http/serving-tls.ts'
import { hostOf } from '../../net/proxy.ts'
import { CA_FILE } from './authority/authority.ts'
import type { TlsContext } from './authority/ensure-authority.ts'
import { certificateEnds } from './certificate-ends.ts'
import { coversHost, ensureServingCertificate, type SelfIssued } from './serving-certificate.ts'
import type { LoadedTls, TlsSource } from './tls-refresh.ts'

export interface ListenerOptions {
  readonly listen: string
  readonly publicUrl?: string
  /** The path of the certificate's PEM file. `tlsKey` and `tlsCa` are paths of PEM files too. */
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly tlsCa?: string
  /** Whether `/metrics` requires a token. If it is absent, the listener's address decides. */
  readonly metricsAuth?: boolean
}

export async function openFileTls(options: ListenerOptions, dir: string, context: TlsContext): Promise<TlsSource> {
  const { listen, publicUrl, tlsCert, tlsKey, tlsCa } = options
  if ((tlsCert === undefined) !== (tlsKey === undefined))
    throw new ConfigError('--tls-cert and --tls-key must be given together')
  const address = listen === '0.0.0.0' ? '127.0.0.1' : listen === '::' ? '::1' : listen
  const host = publicUrl === undefined ? address : hostOf(new URL(publicUrl))
  let own: SelfIssued | undefined
  const reload = async (): Promise<LoadedTls> => {
    const trust =
      tlsCa === undefined ? {} : { ca: parseCertificates(readUserFile(tlsCa, { flag: '--tls-ca' })), caFile: tlsCa }
    if (tlsCert !== undefined && tlsKey !== undefined) {
      const cert = readUserFile(tlsCert, { flag: '--tls-cert' })
      const key = readUserFile(tlsKey, { flag: '--tls-key' })
      const pair = loadKeyPair(cert, key, host, context.clock.now())
      const given = { ...pair, ...(pair.ca !== undefined && { caFile: tlsCert }), ...trust }
      return { ...given, ends: certificateEnds(undefined, given) }
    }
    own = await ensureServingCertificate(dir, ['127.0.0.1', 'localhost', '::1', address, host], context, own)
    const { cert, key, ca } = own
    return { cert, key, ca, caFile: join(dir, CA_FILE), ...trust, ends: certificateEnds(own, trust) }
  }
  return { initial: await reload(), reload }
}

/**
 * Validates a provided certificate and key, and returns them. Only the certificates of `certFile` are kept, because a
 * combined PEM file also holds the key, which must never reach a kubeconfig.
 */
export function loadKeyPair(certFile: UserFile, keyFile: UserFile, host: string, now: number): ServingTls {
  const cert = parseCertificates(certFile)
  const leaf = new X509Certificate(cert)
  if (!leaf.checkPrivateKey(parseKey(keyFile)))
    throw new ConfigError(`${keyFile.name} is not the key of ${certFile.name}`)
  if (leaf.validToDate.getTime() <= now) throw new ConfigError(`${certFile.name} expired on ${leaf.validTo}; renew it`)
  if (!coversHost(leaf, host)) {
    throw new ConfigError(
      `${certFile.name} is not valid for ${host}; set --public-url to one of its names (${leaf.subjectAltName ?? 'it has none'})`,
    )
  }
  const selfSigned = leaf.verify(leaf.publicKey)
  return { cert, key: keyFile.text, ...(selfSigned && { ca: cert }) }
}

function parseKey({ name, text }: UserFile): KeyObject {
  try {
    return createPrivateKey(text)
  } catch (cause) {
    throw new ConfigError(`${name} has no usable private key; it must be PEM without a passphrase`, { cause })
  }
}
