/** Issues client certificates for approved CertificateSigningRequests, as the signers of kube-controller-manager do. */
import { extname } from 'node:path'
import { SIGNING_REQUESTS, type SigningRequest } from '../../api/builtin/certificates.ts'
import { findCondition } from '../../api/builtin/common.ts'
import { createInformer } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { systemClock } from '../../kube/clock.ts'
import { createController } from '../../kube/controller/controller.ts'
import { fencedStatusPatch } from '../../kube/fenced-patch.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import type { Log } from '../../kube/log.ts'
import type { Pki, readSigningRequest, Subject, signClientRequest } from '../../pki/certificates.ts'
import { withCondition } from './objects/conditions.ts'

export type Authority = Pick<Pki, 'caCert' | 'caKey'>
type Status = NonNullable<SigningRequest['status']>

const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client'
const KUBELET_SIGNER = 'kubernetes.io/kube-apiserver-client-kubelet'
const USAGES = ['client auth', 'digital signature', 'key encipherment']
const MIN_VALIDITY_SECONDS = 600
const MAX_VALIDITY_SECONDS = 365 * 86_400

/** Signs approved requests until `signal` is aborted, and resolves once it has stopped. */
export async function runSigner(
  { client, log, signal }: { readonly client: KubeClient; readonly log: Log; readonly signal: AbortSignal },
  authority: () => Authority,
): Promise<void> {
  const deps = { clock: systemClock, log }
  const subjects = createInformer(client, SIGNING_REQUESTS, deps)
  const controller = createController(deps, {
    name: 'signer',
    concurrency: 1,
    subjects,
    async reconcile(request) {
      const status = await signedStatus(request, authority, Date.now())
      const patch = status === undefined ? undefined : fencedStatusPatch(request, status)
      if (patch !== undefined)
        await ignoreNotFound(client.patch(SIGNING_REQUESTS, refOf(request), patch, { subresource: 'status' }))
      return {}
    },
  })
  await subjects.start(signal)
  if (!signal.aborted) await controller.run(signal)
  await subjects.stopped()
}

/**
 * Returns the request's new status, with either a certificate or the condition Failed. Returns undefined if the request
 * is for another signer, is not approved, or has already been handled.
 * @internal
 */
export async function signedStatus(
  { spec, status = {} }: SigningRequest,
  authority: () => Authority,
  now: number,
): Promise<Status | undefined> {
  const is = (type: string): boolean => findCondition(status.conditions, type)?.status === 'True'
  if (spec.signerName !== CLIENT_SIGNER && spec.signerName !== KUBELET_SIGNER) return undefined
  if (status.certificate || !is('Approved') || is('Denied') || is('Failed')) return undefined
  const { readSigningRequest, signClientRequest } = await loadCertificates()
  const request = Buffer.from(spec.request, 'base64').toString()
  const message = whyRefused(spec, await readSigningRequest(request))
  if (message !== undefined) {
    const failed = { type: 'Failed', status: 'True', reason: 'SignerValidationFailure', message }
    return { ...status, conditions: withCondition(status.conditions, failed, now) }
  }
  const seconds = Math.min(
    Math.max(spec.expirationSeconds ?? MAX_VALIDITY_SECONDS, MIN_VALIDITY_SECONDS),
    MAX_VALIDITY_SECONDS,
  )
  const cert = await signClientRequest({ ...authority(), request, notAfter: new Date(now + seconds * 1000) })
  return { ...status, certificate: Buffer.from(cert).toString('base64') }
}

function whyRefused({ signerName, usages = [] }: SigningRequest['spec'], subject?: Subject): string | undefined {
  if (subject === undefined) return 'spec.request is not a certificate request with a valid signature'
  if (!usages.includes('client auth') || usages.some((usage) => !USAGES.includes(usage)))
    return 'spec.usages must include client auth, and may also include digital signature and key encipherment'
  const { user, groups } = subject
  if (groups.includes('system:masters')) return 'this signer does not issue certificates for the group system:masters'
  const isNode = user.startsWith('system:node:') && groups.length === 1 && groups[0] === 'system:nodes'
  return signerName === KUBELET_SIGNER && !isNode
    ? 'the subject must be O=system:nodes, CN=system:node:NAME for this signer'
    : undefined
}

/**
 * Imports the X.509 code on first use. The path is computed at run time, which keeps that library out of the bundle
 * that every embedded cluster with a workload loads.
 */
function loadCertificates(): Promise<{
  readSigningRequest: typeof readSigningRequest
  signClientRequest: typeof signClientRequest
}> {
  return import(new URL(`../../pki/certificates${extname(import.meta.url)}`, import.meta.url).href)
}
