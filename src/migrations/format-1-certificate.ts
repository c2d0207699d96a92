/** Recognizes a state directory of the first release by its serving certificate. That release stored no CA. */
import type { X509Certificate } from 'node:crypto'

export const isFirstServingCertificate = (serving: X509Certificate): boolean =>
  serving.issuer === 'CN=kubernetes' && serving.checkHost('localhost') !== undefined
