/** Describes why a call to a webhook failed, using kube-apiserver's messages where it has any. */

import { CodedError } from '../../../../base/error-code.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { parseJson } from '../../../../base/parse-json.ts'
import { quoteGo } from '../../../../base/quote-go.ts'
import type { Endpoint } from './access.ts'

/**
 * The cause of a failed webhook call.
 * - `Unserved`: no pod runs behind the webhook's Service.
 * - `Forbidden`: the webhook's address is not allowed.
 * - `Unreached`: no connection could be made.
 * - `Failed`: any other failure, such as a timeout or an invalid response.
 */
type CallErrorCode = 'Unserved' | 'Forbidden' | 'Unreached' | 'Failed'

export class CallError extends CodedError<CallErrorCode> {
  override readonly name = 'CallError'
}

const NOT_CONNECTED: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  EHOSTUNREACH: 'no route to host',
  ENETUNREACH: 'network is unreachable',
  EADDRNOTAVAIL: 'cannot assign requested address',
  EAFNOSUPPORT: 'address family not supported by protocol',
}

const UNKNOWN_AUTHORITY = 'certificate signed by unknown authority'
const NOT_TRUSTED: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_AUTHORITY,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_AUTHORITY,
  DEPTH_ZERO_SELF_SIGNED_CERT: UNKNOWN_AUTHORITY,
  SELF_SIGNED_CERT_IN_CHAIN: UNKNOWN_AUTHORITY,
  CERT_SIGNATURE_FAILURE: UNKNOWN_AUTHORITY,
  CERT_HAS_EXPIRED: 'certificate has expired or is not yet valid',
  CERT_NOT_YET_VALID: 'certificate has expired or is not yet valid',
}

export function transportError(error: unknown, { host, port }: Endpoint): CallError {
  if (error instanceof CallError) return error
  const fields = isRecord(error) ? error : {}
  const code = String(fields['code'])
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
  if (code in NOT_CONNECTED) return new CallError('Unreached', `dial tcp ${address}: connect: ${NOT_CONNECTED[code]}`)
  const distrust = code === 'ERR_TLS_CERT_ALTNAME_INVALID' ? wrongName(fields) : NOT_TRUSTED[code]
  if (distrust !== undefined) return new CallError('Failed', `tls: failed to verify certificate: x509: ${distrust}`)
  if (code === 'EPROTO') return new CallError('Failed', 'the TLS handshake failed; the webhook must serve HTTPS')
  return new CallError('Failed', code === 'ECONNRESET' ? 'EOF' : errorMessage(error))
}

function wrongName({ host, cert }: Readonly<Record<string, unknown>>): string {
  const prefix = /^[\d.]+$|:/.test(String(host)) ? 'IP Address:' : 'DNS:'
  const listed = String(isRecord(cert) ? cert['subjectaltname'] : '').split(', ')
  const names = listed.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length))
  if (names.length > 0) return `certificate is valid for ${names.join(', ')}, not ${host}`
  return prefix === 'DNS:'
    ? `certificate is not valid for any names, but wanted to match ${host}`
    : `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
}

const STATUS_TEXTS: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
}

/** The maximum number of characters of a response body that an error message quotes `[k8s maxUnstructuredResponseTextBytes]`. */
const MAX_QUOTED = 2048

/** Returns the error for a response whose HTTP status is not a success. */
export function statusError(status: number, contentType: string, body: string): CallError {
  const parsed = parseJson(body)
  if (isRecord(parsed) && parsed['kind'] === 'Status' && parsed['status'] === 'Failure')
    return new CallError('Failed', String(parsed['message']).slice(0, MAX_QUOTED))
  const text = contentType === '' || contentType.startsWith('text/') ? body.slice(0, MAX_QUOTED).trim() : 'unknown'
  return new CallError('Failed', STATUS_TEXTS[status] ?? otherStatus(status, text))
}

function otherStatus(status: number, text: string): string {
  if (status >= 500) return `an error on the server (${quoteGo(text)}) has prevented the request from succeeding`
  if (status === 403) return text
  if (status < 400) return `the server responded with the status code ${status}, and redirects are not followed`
  return `the server responded with the status code ${status} but did not return more information`
}
