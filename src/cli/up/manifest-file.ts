/** Reads and validates the objects of a file as `kubectl apply` does, and reports each mistake with its line. */
import type { DraftObject, ResourceType } from '../../api/resource.ts'
import { errorMessage } from '../../base/error-message.ts'
import { KobeError } from '../../client/errors.ts'
import { type FieldPath, type ParsedFile, parseAllYaml, type UserFile } from '../../client/user-file.ts'
import { yamlToJson } from '../../control-plane/index.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { collectionPath, withQuery } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { UserError } from '../user-error.ts'

/** The values come from the API server's reader, to which `no` is false and `0644` is 420. */
export async function readManifests(file: UserFile): Promise<ParsedFile[]> {
  const read = (await parseAllYaml(file)).map(async ({ document, mistake }) => {
    const [start = 0, , end] = document.range ?? []
    // Blanks in place of the earlier documents keep the lines and columns.
    const text = file.text.slice(0, start).replace(/[^\n]/g, ' ') + file.text.slice(start, end)
    const json = await yamlToJson(text).catch((cause: unknown) => {
      throw new KobeError('config', `${file.name} cannot be parsed`, {
        why: errorMessage(cause),
        fix: 'correct that line',
      })
    })
    return { value: JSON.parse(json), mistake }
  })
  return await Promise.all(read)
}

/** Splits a path such as `spec.addons[0].name`. */
export const fieldPathOf = (text: string): FieldPath => text.split(/[.[\]]+/).filter(Boolean)

/** Asks the server whether it would take `object`, which was made from `source`. Stores nothing. */
export async function validateManifest(
  client: KubeClient,
  type: ResourceType,
  object: DraftObject,
  source: ParsedFile,
): Promise<void> {
  // Server-side apply answers an unknown field with a 500, so this tries a create.
  const path = withQuery(collectionPath(type, object.metadata.namespace), { dryRun: 'All', fieldValidation: 'Strict' })
  try {
    await client.raw('POST', path, object)
  } catch (cause) {
    if (isKubeError(cause, 'AlreadyExists')) return
    if (!isKubeError(cause, 'Invalid', 'BadRequest')) throw cause
    const { message: why = cause.message, causes } = cause.details
    // Only the text names an unknown field.
    const unknown = /unknown field "([^"]+)"/.exec(why)?.[1]
    const field = fieldPathOf(unknown ?? causes?.[0]?.field ?? 'metadata')
    const { message } = source.mistake(
      field,
      unknown === undefined ? 'is not valid' : `is not a field of a ${type.kind}`,
    )
    const fix = `correct that line; docs/reference/kinds/${type.kind.toLowerCase()}.md lists the fields`
    throw new UserError(message, { why: unknown === undefined ? why : undefined, fix, cause })
  }
}
