/** Issues the certificate of the HTTPS listener from Kobe's own CA. The replicas share the CA, but each has its own certificate. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { writePrivate } from '../../client/save-file.ts'
import { isRenewalDue, SERVING_LIFETIME_MS } from '../../core/certificates/plan-certificates.ts'
import { type AuthorityStore, endOf, trustBundle } from './authority/authority.ts'
import { directoryStore, readEntry } from './authority/directory-store.ts'
import { ensureAuthority, type TlsContext, type UsableAuthority } from './authority/ensure-authority.ts'

export interface ServingCertificate {
  /** PEM of the CAs that go into every kubeconfig. The first one has signed `cert`. */
  readonly ca: string
  readonly cert: string
  readonly key: string
}

export interface SelfIssued extends ServingCertificate {
  readonly authority: UsableAuthority
}

type Previous = Pick<SelfIssued, 'cert' | 'key'> & Partial<Pick<SelfIssued, 'authority'>>

/** Returns a serving certificate for the hosts. `previous` is reused if it matches the hosts and the CA, and is not due for renewal. */
export async function ensureSelfIssued(
  store: AuthorityStore,
  hosts: readonly string[],
  context: TlsContext,
  previous?: Previous,
): Promise<SelfIssued> {
  const now = context.clock.now()
  const fits = (ca: string): boolean => previous !== undefined && isUsable({ ...previous, ca }, hosts, now)
  const use = { known: previous?.authority, hasCertificateFrom: fits }
  const authority = await ensureAuthority(store, context, use)
  const { cert: caCert, key: caKey = '' } = authority.current
  const { cert, key } = previous && fits(caCert) ? previous : await issueFrom({ caCert, caKey }, hosts, now)
  return { authority, ca: trustBundle(authority, now), cert, key }
}

/**
 * Returns a serving certificate, and stores a new one in `dir`. The stored certificate is read only at startup, when
 * there is no `previous`, because replicas with different host names may share the directory and overwrite it.
 */
export async function ensureServingCertificate(
  dir: string,
  hosts: readonly string[],
  context: TlsContext,
  previous: Previous = { cert: readEntry(dir, 'serving.crt') ?? '', key: readEntry(dir, 'serving.key') ?? '' },
): Promise<SelfIssued> {
  const issued = await ensureSelfIssued(directoryStore(dir), hosts, context, previous)
  if (issued.cert !== previous.cert) {
    writePrivate(join(dir, 'serving.key'), issued.key)
    writePrivate(join(dir, 'serving.crt'), issued.cert)
  }
  return issued
}

export async function issueFrom(
  { caCert, caKey }: { readonly caCert: string; readonly caKey: string },
  hosts: readonly string[],
  now: number,
): Promise<ServingCertificate> {
  const { issueServingCertificate } = await import('../../pki/index.ts')
  const notAfter = new Date(now + SERVING_LIFETIME_MS)
  const { cert, key } = await issueServingCertificate({ caCert, caKey, hosts, notAfter })
  return { ca: caCert, cert, key }
}

export const coversHost = (certificate: X509Certificate, host: string): boolean =>
  (isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)) !== undefined

export function isUsable({ ca, cert, key }: ServingCertificate, hosts: readonly string[], now: number): boolean {
  try {
    const parsed = new X509Certificate(cert)
    return (
      hosts.every((host) => coversHost(parsed, host)) &&
      parsed.verify(new X509Certificate(ca).publicKey) &&
      parsed.checkPrivateKey(createPrivateKey(key)) &&
      !isRenewalDue(endOf(cert), endOf(ca), now)
    )
  } catch {
    // The certificate or key is missing or truncated, so the caller issues a new one.
    return false
  }
}
