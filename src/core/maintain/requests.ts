/**
 * Defines the freezes and cancellations of a run. They are stored in an annotation of its Lease, which everybody with
 * the run's rights may write, and which the run reads with every renewal.
 */

import type { CoordinationLease } from '../../api/builtin/coordination.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { parseJson } from '../../base/parse-json.ts'

export interface RunRequest {
  /** A random ID, by which the run acknowledges the request. */
  readonly id: string
  readonly requestedBy: string
  readonly since: string
  readonly reason?: string
}

export interface RunRequests {
  /** Each user has a freeze of their own, so that one who is done does not lift another's. */
  readonly freezes: readonly RunRequest[]
  /** `holder` is the process that is meant, so that the request does not cancel a later resume. */
  readonly cancel?: RunRequest & { readonly holder: string }
}

/** A typo in the annotation must not lift an emergency stop. */
const UNREADABLE: RunRequest = {
  id: 'unreadable',
  requestedBy: 'an unknown user',
  since: '',
  reason: `the annotation ${Annotation.runRequests} of the Lease cannot be read`,
}

const isRequest = (value: Partial<RunRequest> | null): boolean =>
  [value?.id, value?.requestedBy, value?.since, value?.reason ?? ''].every((field) => typeof field === 'string')

export function requestsOf(lease: Pick<CoordinationLease, 'metadata'> | undefined): RunRequests {
  const text = lease?.metadata.annotations?.[Annotation.runRequests]
  if (text === undefined) return { freezes: [] }
  const requests = parseJson(text) as RunRequests | null | undefined
  const isValid =
    Array.isArray(requests?.freezes) &&
    requests.freezes.every(isRequest) &&
    (requests.cancel === undefined || isRequest(requests.cancel))
  return isValid ? requests : { freezes: [UNREADABLE] }
}

/** Returns who has made the request, and why. */
export const describeRequest = ({ requestedBy, reason }: RunRequest): string =>
  reason === undefined ? `by ${requestedBy}` : `by ${requestedBy}: ${reason}`
