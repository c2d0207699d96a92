/** Reports when certificates expire: as a metric, and as warnings for the certificates that Kobe cannot renew while it runs. */
import { Gauge, type Registry } from 'prom-client'
import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { CERTIFICATES, type CertificateName } from '../../core/certificates/certificate-names.ts'
import { isEndingSoon } from '../../core/certificates/plan-certificates.ts'
import type { ServingTls } from '../../http/serving-tls.ts'
import { certificatesIn, endOf } from './authority/authority.ts'
import type { TlsContext } from './authority/ensure-authority.ts'
import type { SelfIssued } from './serving-certificate.ts'

/** Expiry times in epoch milliseconds, keyed by the metric's label value. */
export type CertificateEnds = { readonly [name in CertificateName]?: number }

export function certificateEnds(
  own: SelfIssued | undefined,
  provided: Partial<Pick<ServingTls, 'cert' | 'ca'>> = {},
): CertificateEnds {
  const { current, successor, retireAt = Infinity } = own?.authority ?? {}
  // Only the latest expiry among the provided CAs counts, because a bundle may hold an expiring CA beside its replacement.
  const providedCas = provided.ca === provided.cert ? [] : certificatesIn(provided.ca ?? '').map(endOf)
  return omitUndefined({
    serving: own && endOf(own.cert),
    ca: current && Math.min(endOf(current.cert), successor ? retireAt : Infinity),
    provided: provided.cert === undefined ? undefined : endOf(provided.cert),
    provided_ca: providedCas.length === 0 ? undefined : Math.max(...providedCas),
  })
}

export function warnOfEnds(ends: CertificateEnds, { clock, warn }: TlsContext): void {
  for (const { name, what, fix } of CERTIFICATES.filter((certificate) => !('renewsItself' in certificate))) {
    const endsAt = ends[name] ?? Infinity
    if (isEndingSoon(endsAt, clock.now()))
      warn(`${capitalized(what)} is valid only until ${formatTimestamp(endsAt)}. ${capitalized(fix)}.`)
  }
}

const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

export function createCertificateMetric(registry: Registry, read: () => CertificateEnds = () => ({})): Gauge {
  return new Gauge({
    name: 'kobe_certificate_remaining_seconds',
    help: 'Seconds until a certificate of this replica expires or goes out of use. Negative afterwards.',
    labelNames: ['certificate'],
    registers: [registry],
    collect() {
      this.reset()
      for (const [certificate, endsAt] of Object.entries(read())) {
        this.set({ certificate }, Math.floor((endsAt - Date.now()) / 1000))
      }
    },
  })
}
