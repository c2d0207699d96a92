import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type SigningRequest = k8s.CertificateSigningRequest

export const SIGNING_REQUESTS = kindsOf('certificates.k8s.io')<SigningRequest>(
  'CertificateSigningRequest',
  'certificatesigningrequests',
  false,
)
