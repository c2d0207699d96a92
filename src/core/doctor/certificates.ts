/** Judges the expiry of the certificates that an installation depends on. */
import { formatTimestamp } from '../../api/timestamp.ts'
import { DAY_MS } from '../../base/day.ts'
import { plural } from '../../base/plural.ts'
import { CERTIFICATES, type CertificateName } from '../certificates/certificate-names.ts'
import { error, ok, type Verdict, warning } from './finding.ts'

const NOTICE_MS = 30 * DAY_MS

/** `ends` has the expiry times in epoch milliseconds. */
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
