/** Reads and decodes request bodies: JSON, YAML, protobuf. */

import type { IncomingMessage } from 'node:http'
import { errorMessage } from '../../../base/error-message.ts'
import { type Steps, step } from '../../../base/steps.ts'
import { ApiError, badRequest, tooLarge, unsupportedMediaType } from '../errors.ts'
import type { FieldFindings } from '../registry/field-findings.ts'
import { parseExactJson } from '../schema/exact-integer.ts'
import { isObject } from '../schema/json.ts'
import { inTurns } from '../turns.ts'
import { convertYaml } from '../yaml/convert-yaml.ts'
import { scanJson } from './scan-json.ts'

const EXCERPT_BYTES = 30

const TYPE_META =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'

/** The maximum size of a request body, which is the same as in kube-apiserver `[k8s MaxRequestBodyBytes]`. */
export const BODY_LIMIT_BYTES = 3 * 1024 * 1024
/** An oversized body is drained up to this multiple of the limit, because a client that is still sending would miss the response. */
const DRAIN_FACTOR = 4

const OBJECT_TYPES = ['application/json', 'application/yaml', 'application/vnd.kubernetes.protobuf']

/** Bodies are cached, because a write that restarts reads its body again. */
const bodies = new WeakMap<IncomingMessage, Promise<Buffer>>()

/**
 * Reads the whole request body.
 * @throws ApiError 413 if it exceeds `limit`, and 400 if the client disconnects before it is complete.
 */
export function readBody(http: IncomingMessage, limit = BODY_LIMIT_BYTES): Promise<Buffer> {
  return bodies.getOrInsertComputed(http, () => receive(http, limit))
}

function receive(http: IncomingMessage, limit: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let size = 0
  return new Promise((resolve, reject) => {
    http.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= limit) chunks.push(chunk)
      else if (size > DRAIN_FACTOR * limit) reject(tooLarge(limit))
    })
    http.on('end', () => {
      if (size > limit) reject(tooLarge(limit))
      else resolve(chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : Buffer.concat(chunks))
    })
    // `close` fires for every request. Create the error only for an incomplete body, because its stack trace is expensive.
    http.on('close', () => {
      if (!http.readableEnded) reject(badRequest('the connection was closed before the body was complete'))
    })
    http.on('error', reject)
  })
}

/** Returns the `Content-Type` without its parameters, in lower case. */
export function contentTypeOf(http: IncomingMessage): string {
  return (http.headers['content-type'] ?? '').split(';', 1)[0]?.trim().toLowerCase() ?? ''
}

const replaced = new WeakMap<IncomingMessage, unknown>()

/**
 * Replaces the request's body with `object`, the body as admission mutated it. `readObject` returns it from then on,
 * unless it is called with a `kind`.
 */
export function replaceObject(http: IncomingMessage, object: unknown): void {
  replaced.set(http, object)
}

/**
 * Returns the body as plain data.
 * @param kind the expected kind, for error messages. If it is given, the body must be an object.
 * @throws ApiError 400 if the body is malformed, 413 if it is too large, and 415 if its media type is unsupported.
 */
export async function readObject(http: IncomingMessage, findings?: FieldFindings, kind = ''): Promise<unknown> {
  const contentType = contentTypeOf(http)
  const body = await readBody(http)
  if (kind === '') return replaced.get(http) ?? (await parseBody(contentType, body, findings))
  const value = await parseBody(contentType, body, findings).catch((error: unknown) => {
    throw error instanceof SyntaxProblem ? unrecognised(kind, error.why, body, error) : error
  })
  if (!isObject(value)) throw unrecognised(kind, notAnObject(value), body)
  return value
}

async function parseBody(contentType: string, body: Buffer, findings?: FieldFindings): Promise<unknown> {
  switch (contentType) {
    case '':
    case 'application/json':
      return await parseJson(body.toString('utf8'), findings)
    case 'application/yaml':
    case 'application/x-yaml':
    case 'text/yaml':
      return await parseYaml(body.toString('utf8'))
    case 'application/vnd.kubernetes.protobuf':
      return await parseProtobuf(body)
    default:
      throw unsupportedMediaType(OBJECT_TYPES)
  }
}

/** @throws ApiError 400 if the text is not valid JSON or is nested too deeply. */
export function parseJson(text: string, findings?: FieldFindings): Promise<unknown> {
  return inTurns(jsonSteps(text, findings))
}

export function* jsonSteps(text: string, findings?: FieldFindings): Steps<unknown> {
  const { duplicates, truncated } = yield* scanJson(text)
  for (const [path, follows] of duplicates) findings?.duplicate(path, follows)
  try {
    return yield* step(parseExactJson(text))
  } catch (error) {
    const problem = truncated ? 'unexpected end of JSON input' : errorMessage(error)
    throw new SyntaxProblem('JSON', problem, `couldn't get version/kind; json parse error: ${problem}`, error)
  }
}

/** @throws ApiError 400 if the text is not valid YAML, and 413 if it expands to too much JSON. */
export async function parseYaml(text: string): Promise<unknown> {
  const json = await convertYaml('toJson', text).catch((error: unknown) => {
    throw new SyntaxProblem('YAML', errorMessage(error), `yaml: ${errorMessage(error)}`, error)
  })
  // The limit is doubled, because expanded YAML aliases and added quotes make the JSON longer than the text that was sent.
  if (json.length > 2 * BODY_LIMIT_BYTES) throw tooLarge(BODY_LIMIT_BYTES)
  return await parseJson(json)
}

async function parseProtobuf(body: Buffer): Promise<unknown> {
  const { decodeProtobuf } = await import('../protobuf/decode.ts')
  try {
    return decodeProtobuf(body)
  } catch (error) {
    if (error instanceof ApiError) throw error
    throw new SyntaxProblem('protobuf', errorMessage(error), protobufProblem(body, error), error)
  }
}

/** The error for a request body that cannot be parsed. `why` describes the problem in the words of kube-apiserver. */
export class SyntaxProblem extends ApiError {
  readonly problem: string
  readonly why: string

  constructor(format: string, problem: string, why: string, cause: unknown) {
    super(400, 'BadRequest', `the body of the request is not valid ${format}: ${problem}`, { cause })
    this.problem = problem
    this.why = why
  }
}

const PROTOBUF_PREFIX = Buffer.from('k8s\0')

function protobufProblem(body: Buffer, error: unknown): string {
  if (body.subarray(0, PROTOBUF_PREFIX.length).equals(PROTOBUF_PREFIX)) return errorMessage(error)
  const prefix = [...PROTOBUF_PREFIX].join(' ')
  return `provided data does not appear to be a protobuf message, expected prefix [${prefix}]`
}

/** Builds the error for a body that is not an object of the expected `kind`, in the words of kube-apiserver `[k8s transformDecodeError]`. */
function unrecognised(kind: string, why: string, body: Buffer, cause?: unknown): ApiError {
  return badRequest(`the object provided is unrecognized (must be of type ${kind}): ${why} (${excerpt(body)})`, cause)
}

/** Returns the start of a body for an error message: as text if it looks like JSON, and otherwise in hexadecimal. */
function excerpt(body: Buffer): string {
  if (body.length === 0) return '<empty>'
  const encoding = body[0] === 0x7b ? 'utf8' : 'hex'
  const text = body.subarray(0, EXCERPT_BYTES).toString(encoding)
  return body.length > EXCERPT_BYTES ? `${text} ...` : text
}

function notAnObject(value: unknown): string {
  const found = Array.isArray(value) ? 'array' : value === true || value === false ? 'bool' : typeof value
  return `couldn't get version/kind; json parse error: json: cannot unmarshal ${found} into Go value of type ${TYPE_META}`
}
