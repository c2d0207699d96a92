/** Determines the field manager of a request. */

import { invalidOptions } from '../errors.ts'
import { formatTime } from '../registry/core.ts'
import type { FieldOwners } from '../registry/field-owners.ts'
import { acrossVersions } from '../registry/webhook-conversion.ts'
import { invalidError, tooLongError } from '../schema/field-error.ts'
import type { FieldError } from '../schema/schema.ts'
import type { ApiRequest, OptionsKind } from './api-request.ts'

/** The maximum length of a field manager's name, in UTF-8 bytes `[k8s FieldManagerMaxLength]`. */
const MAX_BYTES = 128
const UNPRINTABLE = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u

/**
 * Returns the `fieldManager` parameter, or else the User-Agent up to the first slash.
 * @throws ApiError 422 if the parameter is too long or has unprintable characters.
 */
export function fieldManagerOf({ query, http }: ApiRequest, options: OptionsKind): string {
  const stated = query.get('fieldManager') ?? ''
  const findings = checkFieldManager(stated)
  if (findings.length > 0) throw invalidOptions(options, findings)
  return stated === '' ? nameOfClient(http.headers['user-agent'] ?? '') : stated
}

export function checkFieldManager(manager: string): FieldError[] {
  const errors = Buffer.byteLength(manager) > MAX_BYTES ? [tooLongError('fieldManager', MAX_BYTES)] : []
  if (UNPRINTABLE.test(manager)) {
    errors.push(invalidError('fieldManager', manager, 'should only contain printable characters'))
  }
  return errors
}

function nameOfClient(userAgent: string): string {
  const [name = ''] = userAgent.split('/', 1)
  let kept = ''
  for (const letter of name) {
    if (UNPRINTABLE.test(letter)) continue
    if (Buffer.byteLength(kept + letter) > MAX_BYTES) break
    kept += letter
  }
  return kept === '' ? 'unknown' : kept
}

type UpdateOwnership = typeof import('../apply/update-ownership.ts').updateOwnership
let loaded: Promise<UpdateOwnership> | undefined

/** The module is loaded on the first client write, not at startup. */
async function load(): Promise<UpdateOwnership> {
  const { updateOwnership } = await import('../apply/update-ownership.ts')
  return updateOwnership
}

/**
 * Returns a function that computes the `managedFields` after this request's create, PUT or patch. `subresource` is
 * empty for the object itself.
 * @throws ApiError 422 if the `fieldManager` parameter is invalid.
 */
export async function ownersOf(
  request: ApiRequest,
  options: OptionsKind,
  subresource = request.subresource ?? '',
): Promise<FieldOwners> {
  const { core, definition } = request
  const manager = fieldManagerOf(request, options)
  loaded ??= load()
  const updateOwnership = await loaded
  const now = formatTime(core.now())
  return (change) =>
    acrossVersions(core, definition, true, ({ registry, definition }) =>
      updateOwnership({ registry, definition, manager, subresource, now }, change),
    )
}
