/** Answers the admission reviews of the guest's Services. */
import { randomInt } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { json } from 'node:stream/consumers'
import { SERVICES, type Service, type ServiceSpec } from '../../../../api/builtin/core.ts'
import type { Draft } from '../../../../api/resource.ts'
import { backoffMs } from '../../../../base/backoff.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { hostNameOf } from '../../../../core/sync/names.ts'
import { planAdmission } from '../../../../core/sync/services/admission.ts'
import { needsAddress, withAllocations } from '../../../../core/sync/services/host-copy.ts'
import { deleteExact } from '../../../../kube/delete-exact.ts'
import { isKubeError } from '../../../../kube/errors.ts'
import { getIfPresent } from '../../../../kube/get-if-present.ts'
import { FIELD_MANAGER } from '../execute.ts'
import { type Frame, readFromGuest } from '../frame.ts'

interface AdmissionRequest {
  readonly uid: string
  readonly operation: 'CREATE' | 'UPDATE'
  readonly namespace: string
  readonly object: Draft<Service>
  readonly dryRun?: boolean
}

/** The API server's own alphabet and lengths for `generateName`. */
const SUFFIX_LETTERS = 'bcdfghjklmnpqrstvwxz2456789'
const SUFFIX_LENGTH = 5
const MAX_PREFIX_LENGTH = 58

/** The maximum number of attempts to create a host copy. Their pauses add up to at most 8 s, within the webhook's timeout of 20 s. */
const MAX_ATTEMPTS = 12
const CONFLICT_BACKOFF = { baseMs: 50, maxMs: 1_000, random: Math.random }

export async function serveReview(frame: Frame, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
  try {
    const { request } = (await json(incoming)) as { request: AdmissionRequest }
    const response = { uid: request.uid, ...(await review(frame, request)) }
    outgoing.setHeader('content-type', 'application/json')
    outgoing.end(JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response }))
  } catch (error) {
    frame.log.warn({ err: error }, 'cannot read an admission review')
    outgoing.writeHead(400).end('The body is not an AdmissionReview of a Service.')
  }
}

async function review(frame: Frame, { operation, namespace, object, dryRun }: AdmissionRequest): Promise<object> {
  // The name is generated here, because the host copy's name is derived from it. The API server would generate one only after admission.
  const name = object.metadata.name || generatedName(object.metadata.generateName)
  if (dryRun || name === undefined || !needsAddress(object.spec)) return { allowed: true }
  const service = { ...object, metadata: { ...object.metadata, namespace, name } }
  try {
    const allocated = await allocate(frame, operation, service)
    if (allocated === undefined) return { allowed: true }
    const patch = [
      { op: 'add', path: '/metadata/name', value: name },
      { op: 'add', path: '/spec', value: withAllocations(object.spec ?? {}, allocated) },
    ]
    return { allowed: true, patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') }
  } catch (error) {
    return { allowed: false, status: refusal(error, service) }
  }
}

async function allocate(
  frame: Frame,
  operation: AdmissionRequest['operation'],
  service: Draft<Service>,
): Promise<ServiceSpec | undefined> {
  const { namespace = '', name = '' } = service.metadata
  const { client } = frame.host
  const hostCopyRef = { namespace: frame.place.namespace, name: hostNameOf(service) }
  const [guest, host] = await Promise.all([
    readFromGuest(frame, SERVICES, { namespace, name }),
    getIfPresent(client, SERVICES, hostCopyRef),
  ])
  const admission = planAdmission(operation, service, { guest, host }, frame)
  if (admission.kind === 'Unchanged') return undefined
  if (admission.kind === 'Allocated') return admission.allocated
  if (admission.leftover) await deleteExact(client, SERVICES, hostCopyRef, admission.leftover.metadata.uid)
  const hostCopy = await createHostCopy(frame, admission.hostCopy)
  frame.host.cache(SERVICES).record(hostCopy)
  return hostCopy.spec
}

/**
 * Creates the host copy, and retries on a conflict. The host counts each create in the status of the namespace's
 * ResourceQuota, and returns a conflict if others keep writing that status. kubectl and Helm would not retry.
 */
async function createHostCopy({ host, clock }: Frame, hostCopy: Draft<Service>): Promise<Service> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await host.client.create(SERVICES, hostCopy, FIELD_MANAGER)
    } catch (error) {
      if (attempt === MAX_ATTEMPTS || !isKubeError(error, 'Conflict')) throw error
      await clock.after(backoffMs(attempt, CONFLICT_BACKOFF))
    }
  }
}

function generatedName(prefix: string | undefined): string | undefined {
  const suffix = Array.from({ length: SUFFIX_LENGTH }, () => SUFFIX_LETTERS[randomInt(SUFFIX_LETTERS.length)])
  return prefix ? `${prefix.slice(0, MAX_PREFIX_LENGTH)}${suffix.join('')}` : undefined
}

/**
 * Turns a failure into the status with which the webhook denies the Service. Admission runs before the guest's
 * validation, so an invalid Service may be rejected by the host first.
 */
function refusal(error: unknown, service: Draft<Service>): object {
  const { name = '' } = service.metadata
  // The method and path of the request to the host are cut from the message, because they mean nothing to the guest's user.
  const cause = errorMessage(error)
    .replace(/^[A-Z]+ \S+: (\d+: )?/, '')
    .replaceAll(hostNameOf(service), name)
  if (isKubeError(error, 'Invalid', 'Forbidden', 'AlreadyExists')) {
    const { status: code, causes } = error.details
    const details = { name, kind: SERVICES.kind, causes }
    return { code, reason: error.code, message: `the host refuses this Service: ${cause}`, details }
  }
  return { code: 503, reason: 'ServiceUnavailable', message: `the Service got no address; try again: ${cause}` }
}
