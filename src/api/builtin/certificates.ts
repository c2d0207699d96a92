import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition } from './common.ts'

export interface SigningRequest extends KubeObject {
  readonly spec: {
    /** PEM, in base64. */
    readonly request: string
    readonly signerName?: string
    readonly usages?: readonly string[]
    readonly expirationSeconds?: number
  }
  readonly status?: { readonly conditions?: readonly CoreCondition[]; readonly certificate?: string }
}

export const SIGNING_REQUESTS = kindsOf('certificates.k8s.io')<SigningRequest>(
  'CertificateSigningRequest',
  'certificatesigningrequests',
  false,
)
