/** Builds the errors for request bodies that are not objects, in the words of kube-apiserver `[k8s transformDecodeError]`. */
import { type ApiError, badRequest } from '../errors.ts'

const EXCERPT_BYTES = 30

/** `kind` is the expected kind of the body. */
export function unrecognised(kind: string, why: string, body: Buffer, cause?: unknown): ApiError {
  return badRequest(`the object provided is unrecognized (must be of type ${kind}): ${why} (${excerpt(body)})`, cause)
}

/** Returns the start of a body for an error message: as text if it looks like JSON, and otherwise in hexadecimal. */
function excerpt(body: Buffer): string {
  if (body.length === 0) return '<empty>'
  const encoding = body[0] === 0x7b ? 'utf8' : 'hex'
  const text = body.subarray(0, EXCERPT_BYTES).toString(encoding)
  return body.length > EXCERPT_BYTES ? `${text} ...` : text
}

const TYPE_META =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'

export function notAnObject(value: unknown): string {
  const found = Array.isArray(value) ? 'array' : value === true || value === false ? 'bool' : typeof value
  return `couldn't get version/kind; json parse error: json: cannot unmarshal ${found} into Go value of type ${TYPE_META}`
}
