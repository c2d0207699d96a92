/** The self-issued certificate of the HTTPS listener. It is reissued from the same CA, so that clients keep trusting it. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { writePrivate } from '../client/kubeconfig-file.ts'

export interface ServingCertificate {
  /** PEM of the CA; goes into every kubeconfig. */
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export const CA_FILE = 'ca.crt'
const DAY_MS = 86_400_000
const VALID_MS = 365 * DAY_MS
/** Reissued when less than this is left, so that no lease outlives it. */
const MIN_REMAINING_MS = 30 * DAY_MS

export async function ensureServingCertificate(
  dir: string,
  hosts: readonly string[],
  now: number,
): Promise<ServingCertificate> {
  const stored = { ca: read(dir, CA_FILE), cert: read(dir, 'serving.crt'), key: read(dir, 'serving.key') }
  if (isUsable(stored, hosts, now)) return stored
  const issued = await issueFrom(await ensureAuthority(dir, now), hosts, now)
  writePrivate(join(dir, 'serving.key'), issued.key)
  writePrivate(join(dir, 'serving.crt'), issued.cert)
  return issued
}

export async function issueFrom(
  { caCert, caKey }: { readonly caCert: string; readonly caKey: string },
  hosts: readonly string[],
  now: number,
): Promise<ServingCertificate> {
  const { issueServingCertificate } = await import('../control-plane/index.ts')
  const { cert, key } = await issueServingCertificate({ caCert, caKey, hosts, notAfter: new Date(now + VALID_MS) })
  return { ca: caCert, cert, key }
}

async function ensureAuthority(dir: string, now: number): Promise<{ caCert: string; caKey: string }> {
  const [caCert, caKey] = [read(dir, CA_FILE), read(dir, 'ca.key')]
  if (isUsable({ ca: caCert, cert: caCert, key: caKey }, [], now)) return { caCert, caKey }
  const { createPki } = await import('../control-plane/index.ts')
  const pki = await createPki({ commonName: 'kobe', hosts: [] })
  writePrivate(join(dir, 'ca.key'), pki.caKey)
  writePrivate(join(dir, CA_FILE), pki.caCert)
  return pki
}

const read = (dir: string, name: string): string =>
  existsSync(join(dir, name)) ? readFileSync(join(dir, name), 'utf8') : ''

export const coversHost = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)) !== undefined

export function isUsable({ ca, cert, key }: ServingCertificate, hosts: readonly string[], now: number): boolean {
  try {
    const parsed = new X509Certificate(cert)
    return (
      hosts.every((host) => coversHost(parsed, host)) &&
      parsed.verify(new X509Certificate(ca).publicKey) &&
      parsed.checkPrivateKey(createPrivateKey(key)) &&
      parsed.validToDate.getTime() - now > MIN_REMAINING_MS
    )
  } catch {
    // Missing or truncated: the caller reissues it.
    return false
  }
}
