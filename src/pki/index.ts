/** Issues certificates and renders kubeconfigs. This module loads the X.509 library on first use. */
import type {
  ClientCertificateRequest,
  IssuedCertificate,
  Pki,
  PkiOptions,
  ServingCertificateRequest,
} from './certificates.ts'

export type { IssuedCertificate, Pki, PkiOptions } from './certificates.ts'
export { renderKubeconfig } from './kubeconfig.ts'

/** Creates a CA with a serving certificate and an admin certificate. */
export async function createPki(options: PkiOptions): Promise<Pki> {
  const certificates = await import('./certificates.ts')
  return await certificates.createPki(options)
}

/** Issues another client certificate from a CA created by `createPki`. */
export async function issueClientCertificate(request: ClientCertificateRequest): Promise<IssuedCertificate> {
  const certificates = await import('./certificates.ts')
  return await certificates.issueClientCertificate(request)
}

/** Issues another serving certificate from a CA created by `createPki`. */
export async function issueServingCertificate(request: ServingCertificateRequest): Promise<IssuedCertificate> {
  const certificates = await import('./certificates.ts')
  return await certificates.issueServingCertificate(request)
}
