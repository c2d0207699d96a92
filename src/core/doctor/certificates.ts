/** Judges the expiry of the certificates that an installation depends on. */
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { DAY_MS } from '../../base/day.ts'
import { plural } from '../../base/plural.ts'
import { CERTIFICATES, type CertificateName } from '../certificates/certificate-names.ts'
import { error, ok, type Verdict, warning } from './finding.ts'

const NOTICE_MS = 30 * DAY_MS

/** Returns a verdict on the expiry of each certificate in `ends`, which has the expiry times in epoch milliseconds. */
export function judgeCertificates(ends: { readonly [name in CertificateName]?: number }, now: number): Verdict[] {
  return CERTIFICATES.flatMap(({ name, what, fix }) => {
    const endsAt = ends[name]
    if (endsAt === undefined) return []
    const date = formatTimestamp(endsAt)
    if (endsAt <= now) return [error(`${what} expired on ${date}`, fix)]
    if (endsAt - now > NOTICE_MS) return [ok(`${what} is valid until ${date}`)]
    return [warning(`${what} ends in ${plural(Math.ceil((endsAt - now) / DAY_MS), 'day')}, on ${date}`, fix)]
  })
}

const MAX_NAMED = 20

/**
 * Warns about leases that were bound before the signing CA was created, because a kubeconfig trusts only the CAs that
 * existed when it was fetched. `caSince` is the CA's creation time in epoch milliseconds.
 */
export function judgeLeaseTrust(leases: readonly ClusterLease[], caSince: number | undefined): Verdict[] {
  if (caSince === undefined) return []
  const names = leases
    .filter(({ status }) => status?.phase === 'Bound' && (parseTimestamp(status.boundAt) ?? caSince) < caSince)
    .map(({ metadata }) => metadata.name)
  if (names.length === 0) return []
  const listed = `${names.slice(0, MAX_NAMED).join(', ')}${names.length > MAX_NAMED ? ' and more' : ''}`
  return [
    warning(
      `the CA is newer than ${plural(names.length, 'bound lease')}, whose kubeconfigs fail unless they were fetched again: ${listed}`,
      'have each holder run `kobe wait lease <id> --kubeconfig <path>`, or restore the earlier CA; this warning ends with those leases',
    ),
  ]
}
