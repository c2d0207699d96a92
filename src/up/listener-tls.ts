/** Chooses the certificate of the HTTPS listener: the administrator's, or a self-issued one that covers the public URL. */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../config.ts'
import { hostOf } from '../net/proxy.ts'
import { CA_FILE, coversHost, ensureServingCertificate } from './serving-certificate.ts'

export interface ListenerOptions {
  readonly listen: string
  readonly publicUrl?: string
  /** Paths of PEM files. */
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly tlsCa?: string
}

export interface ListenerTls {
  readonly cert: string
  readonly key: string
  /** The CA that clients must trust, and its file. Absent: the system's CAs. */
  readonly ca?: string
  readonly caFile?: string
}

/** PEM text, with the flag and the name that errors mention. */
export interface PemSource {
  readonly flag: string
  readonly name: string
  read(): string
}

const file = (flag: string, name: string): PemSource => ({ flag, name, read: () => readFileSync(name, 'utf8') })

export async function loadListenerTls(options: ListenerOptions, dir: string, now: number): Promise<ListenerTls> {
  const { listen, publicUrl, tlsCert, tlsKey, tlsCa } = options
  const address = listen === '0.0.0.0' ? '127.0.0.1' : listen === '::' ? '::1' : listen
  const host = publicUrl === undefined ? address : hostOf(new URL(publicUrl))
  const trust = tlsCa === undefined ? {} : { ca: readCertificates(file('--tls-ca', tlsCa)).pem, caFile: tlsCa }
  if (tlsCert === undefined && tlsKey === undefined) {
    const issued = await ensureServingCertificate(dir, ['127.0.0.1', 'localhost', '::1', address, host], now)
    return { ...issued, caFile: join(dir, CA_FILE), ...trust }
  }
  if (tlsCert === undefined || tlsKey === undefined)
    throw new ConfigError('--tls-cert and --tls-key must be given together')
  return { ...loadKeyPair(file('--tls-cert', tlsCert), file('--tls-key', tlsKey), host, now), ...trust }
}

export function loadKeyPair(certPem: PemSource, keyPem: PemSource, host: string, now: number): ListenerTls {
  const { pem: cert, leaf } = readCertificates(certPem)
  const { key, parsed } = readPem(keyPem, (text) => ({ key: text, parsed: createPrivateKey(text) }))
  if (!leaf.checkPrivateKey(parsed))
    throw new ConfigError(`${keyPem.flag} ${keyPem.name} is not the key of ${certPem.name}`)
  if (leaf.validToDate.getTime() <= now)
    throw new ConfigError(`${certPem.flag} ${certPem.name} expired on ${leaf.validTo}; renew it`)
  if (!coversHost(leaf, host)) {
    throw new ConfigError(
      `${certPem.flag} ${certPem.name} is not valid for ${host}; set --public-url to one of its names (${leaf.subjectAltName ?? 'it has none'})`,
    )
  }
  const selfSigned = leaf.verify(leaf.publicKey)
  return selfSigned ? { cert, key, ca: cert, caFile: certPem.name } : { cert, key }
}

/** Keeps only the certificates: a combined PEM file also holds the key, which must never reach a kubeconfig. */
export function readCertificates(source: PemSource): { pem: string; leaf: X509Certificate } {
  return readPem(source, (text) => {
    const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
    if (blocks === null) throw new Error('it contains no PEM certificate')
    return { pem: `${blocks.join('\n')}\n`, leaf: new X509Certificate(blocks[0]) }
  })
}

function readPem<T>({ flag, name, read }: PemSource, parse: (text: string) => T): T {
  try {
    return parse(read())
  } catch (cause) {
    throw new ConfigError(`cannot use ${flag} ${name}: ${cause instanceof Error ? cause.message : cause}`, { cause })
  }
}
