/** Handles `PATCH` with a JSON patch, merge patch or strategic merge patch. Server-side apply is passed on to `apply-object.ts`. */

import { type Steps, step } from '../../../base/steps.ts'
import { ApiError, badRequest, invalidOptions, unsupportedMediaType } from '../errors.ts'
import type { FieldFindings } from '../registry/field-findings.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { updateObject } from '../registry/update-object.ts'
import { viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import type { WriteRequest, Written } from '../registry/write-request.ts'
import { forbiddenError } from '../schema/field-error.ts'
import { isObject } from '../schema/json.ts'
import { type Answer, type ApiRequest, currentEntry, findingsOf, isDryRun } from './api-request.ts'
import { callerOf } from './caller.ts'
import { ownersOf } from './field-manager.ts'
import { contentTypeOf, parseJson, readBody, SyntaxProblem } from './read-body.ts'
import { type RunWrite, writeInTurns } from './write-in-turns.ts'
import { answerWritten, targetOf } from './write-object.ts'

interface ApplyPatch {
  (document: object): unknown
  /** Formats the patch for validation errors. By default, they show the patched object. */
  readonly print?: () => string
  /** Set if the function does not modify the document, and returns a result that shares the document's unchanged parts. */
  readonly shares?: true
}

const JSON_PATCH = 'application/json-patch+json'
const MERGE_PATCH = 'application/merge-patch+json'
const STRATEGIC_PATCH = 'application/strategic-merge-patch+json'
const APPLY_PATCH = 'application/apply-patch+yaml'

export const handlePatch = writeInTurns(patchObject)

async function patchObject(request: ApiRequest, run: RunWrite): Promise<Answer> {
  if (isApply(request)) return await (await import('./apply-object.ts')).handleApply(request, run)
  const { definition, query } = request
  refuseForce(query)
  const findings = findingsOf(query, 'PatchOptions')
  const dryRun = isDryRun(query, 'PatchOptions')
  const apply = await readPatch(request, definition, findings)
  const owners = await ownersOf(request, 'PatchOptions')
  const written = await run(patchSteps(request, apply, { findings, dryRun, owners }))
  return { ...(await answerWritten(request, 200, written)), warnings: findings.warnings() }
}

/**
 * Applies the patch to the stored object and writes the result. This generator is not nested in its caller, because V8
 * would create a new prototype for it on every request, which slows down all code that iterates over such generators.
 */
function* patchSteps(
  request: ApiRequest,
  apply: ApplyPatch,
  { findings, dryRun, owners }: Pick<Required<WriteRequest>, 'findings' | 'dryRun' | 'owners'>,
): Steps<Written> {
  const { core, definition, namespace } = request
  const current = currentEntry(request)
  yield* prepareViews(core, definition, [current])
  const view = viewOf(definition, current)
  const document = yield* step(apply.shares === true && isAlreadyNormal(definition) ? view.object : view.copy())
  const body = yield* step(patched(apply, document))
  const target = targetOf(request)
  const caller = callerOf(request)
  const write = { definition, namespace, findings, dryRun, owners, caller, current, target, isPatch: true }
  return yield* updateObject(core, apply.print === undefined ? write : { ...write, printPatch: apply.print }, body)
}

/**
 * Returns true if decoding, which works in place, would not change the stored parts of an object. The stored object can
 * then be patched without being copied first.
 */
function isAlreadyNormal({ origin, version, storageVersion }: ResourceDefinition): boolean {
  return origin === 'custom' && version === storageVersion
}

export function isApply({ http }: ApiRequest): boolean {
  return contentTypeOf(http) === APPLY_PATCH
}

/** @throws ApiError 422 if the query has `force`, which only server-side apply accepts. */
function refuseForce(query: URLSearchParams): void {
  if (!query.has('force')) return
  throw invalidOptions('PatchOptions', [forbiddenError('force', 'may not be specified for non-apply patch')])
}

/**
 * Reads the request's patch and returns a function that applies it to a document.
 * @throws ApiError 400 if the patch is malformed, 413 if it is too large, and 415 if its type is unsupported.
 */
export async function readPatch(
  { http }: ApiRequest,
  definition: ResourceDefinition,
  findings: FieldFindings,
): Promise<ApplyPatch> {
  const type = contentTypeOf(http)
  requirePatchType(type, definition)
  const patch = await parsePatch((await readBody(http)).toString('utf8'), findings)
  return await applierOf(type, patch, definition)
}

async function parsePatch(text: string, findings: FieldFindings): Promise<unknown> {
  try {
    return await parseJson(text, findings)
  } catch (error) {
    throw error instanceof SyntaxProblem ? badRequest(`error decoding patch: ${error.problem}`, error) : error
  }
}

function requirePatchType(type: string, definition: ResourceDefinition): void {
  // Custom resources have no merge keys, so kube-apiserver also rejects strategic merge patches for them.
  const isCustom = definition.origin === 'custom'
  const accepted = isCustom ? [JSON_PATCH, MERGE_PATCH] : [JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH]
  if (accepted.includes(type)) return
  if (isCustom) throw unsupportedMediaType([...accepted, APPLY_PATCH])
  throw new ApiError(415, 'UnsupportedMediaType', '415: Unsupported Media Type', { details: {} })
}

/** The import is cached: controllers mostly send merge patches, and even a repeated import adds noticeably to a write. */
let mergePatch: Promise<typeof import('../patch/merge-patch.ts')> | undefined

async function applierOf(type: string, patch: unknown, definition: ResourceDefinition): Promise<ApplyPatch> {
  if (type === JSON_PATCH) {
    if (!Array.isArray(patch)) throw wrongPatch(patch, '[]handlers.jsonPatchOp')
    const { applyJsonPatch } = await import('../patch/json-patch.ts')
    return (document) => applyJsonPatch(document, patch)
  }
  if (!isObject(patch)) throw wrongPatch(patch, 'map[string]interface {}', type)
  if (type === MERGE_PATCH) {
    mergePatch ??= import('../patch/merge-patch.ts')
    const { applyMergePatch } = await mergePatch
    const apply = (document: object): unknown => applyMergePatch(document, patch)
    return Object.assign(apply, { shares: true as const })
  }
  const { applyStrategicMergePatch, printMap } = await import('../patch/strategic-merge-patch.ts')
  const apply = (document: object): unknown =>
    applyStrategicMergePatch(document, patch, definition.schema(), definition.resolve)
  return Object.assign(apply, { print: () => printMap(patch) })
}

function wrongPatch(patch: unknown, expected: string, type = ''): ApiError {
  const found = Array.isArray(patch) ? 'array' : typeof patch
  const said = type === STRATEGIC_PATCH ? '' : 'error decoding patch: '
  return badRequest(`${said}json: cannot unmarshal ${found} into Go value of type ${expected}`)
}

/**
 * Returns the document with the patch applied.
 * @throws ApiError 400 if the patch is malformed, 413 if it exceeds a limit, and 422 if it cannot be applied.
 */
export function patched(apply: ApplyPatch, document: object): unknown {
  try {
    return apply(document)
  } catch (error) {
    throw isPatchError(error) ? patchRefused(error) : error
  }
}

interface PatchFailure {
  readonly code: 'Invalid' | 'BadRequest' | 'TestFailed'
  readonly status: number
  readonly message: string
}

/** Recognizes a PatchError by its shape instead of its class, so that the error's module need not be loaded before the first patch. */
function isPatchError(error: unknown): error is PatchFailure & Error {
  return error instanceof Error && error.name === 'PatchError' && 'status' in error && 'code' in error
}

function patchRefused(error: PatchFailure): ApiError {
  const reasons: Readonly<Record<number, string>> = {
    400: 'BadRequest',
    413: 'RequestEntityTooLarge',
    422: 'Invalid',
  }
  // The message is generic because kube-apiserver does not report which operation of a JSON patch failed `[k8s jsonPatcher]`.
  if (error.status === 422) {
    return new ApiError(422, 'Invalid', 'the server rejected our request due to an error in our request', {
      details: {},
      cause: error,
    })
  }
  return new ApiError(error.status, reasons[error.status] ?? '', error.message, { cause: error })
}
