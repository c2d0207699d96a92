/** Reads and validates the objects of a file as `kubectl apply` does, and reports each mistake with its line. */

import type { DraftObject, ResourceType } from '../../api/resource.ts'
import { countLines } from '../../base/count-lines.ts'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { MAX_FILE_BYTES, MAX_UPLOAD_BYTES } from '../../base/size-limits.ts'
import { MAX_YAML_DOCUMENTS, TOO_MANY_DOCUMENTS, yamlExcess } from '../../base/structure-limits.ts'
import { KobeError } from '../../client/errors.ts'
import { type FieldPath, type ParsedFile, refuseExcess, tooLarge, type UserFile } from '../../client/user-file.ts'
import { parseAllYaml } from '../../client/user-yaml.ts'
import { yamlToJson } from '../../embedded-kubernetes/control-plane/index.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { collectionPath, withQuery } from '../../kube/client/request-path.ts'
import { isKubeError, type KubeError } from '../../kube/errors.ts'
import { UserError } from '../user-error.ts'

const SHRINK_TEMPLATE = 'give a large addon as a `url` or a `chart` in place of its text'

/** Parses every object of a manifest file. Throws if one of them is larger than `MAX_UPLOAD_BYTES`. */
export async function readManifests(file: UserFile): Promise<ParsedFile[]> {
  const large = splitDocuments(file).find(({ text }) => text.length > MAX_UPLOAD_BYTES)
  if (large !== undefined)
    throw tooLarge(`${file.name}: the object at line ${large.linesBefore + 1}`, MAX_UPLOAD_BYTES, SHRINK_TEMPLATE)
  return await parseManifests(file)
}

/**
 * Returns the objects of these kinds from a file, including those inside Lists, and throws if they are too large for
 * one request. Documents that mention none of the kinds are not parsed, so a small pool is found quickly in the output
 * of a large chart.
 */
export async function findManifests(file: UserFile, kinds: readonly string[]): Promise<ParsedFile['value'][]> {
  const documents = splitDocuments(file).filter(({ text }) => kinds.some((kind) => text.includes(kind)))
  const sizeOf = (parts: readonly UserFile[]): number => parts.reduce((sum, { text }) => sum + text.length, 0)
  const what = `${file.name}: the text of the documents with a ${kinds.join(' or ')}`
  // Lists do not count against the upload limit, because most of their items may be of other kinds, which are not sent.
  if (sizeOf(documents.filter(({ text }) => !LIST_ITEMS.test(text))) > MAX_UPLOAD_BYTES)
    throw tooLarge(what, MAX_UPLOAD_BYTES, `pass fewer objects at a time, or ${SHRINK_TEMPLATE}`)
  if (sizeOf(documents) > MAX_FILE_BYTES) throw tooLarge(what, MAX_FILE_BYTES, 'leave the other kinds out of the List')
  // The documents are parsed one by one, so the limit on items is also checked for all of them together.
  const { Lexer } = await import('yaml')
  const excess = documents.length > 1 && yamlExcess(documents.map(({ text }) => text).join(''), new Lexer())
  if (excess) throw new KobeError('config', `${what} ${excess.problem}`, { fix: 'check that it is the right file' })
  return (await Promise.all(documents.map(parseManifests)))
    .flat()
    .flatMap(({ value }) => (Array.isArray(value['items']) ? value['items'].filter(isRecord) : [value]))
    .filter(({ kind }) => kinds.some((wanted) => wanted === kind))
}

const LIST_ITEMS = /^items:|"items"\s*:/m

/**
 * Matches the `---` that starts a YAML document, together with the `%` directives before it. YAML allows `---` at the
 * start of a line only between documents, so the file can be split without a parser.
 */
const DOCUMENT_START = /(?<![^\n])(?:%.*\n){0,9}---(?![^ \t\n])/g

function splitDocuments({ name, text }: UserFile): Required<UserFile>[] {
  const starts = [0]
  for (const { index } of text.matchAll(DOCUMENT_START))
    if (starts.push(index) > MAX_YAML_DOCUMENTS + 1)
      refuseExcess({ name, text }, { offset: index, problem: TOO_MANY_DOCUMENTS })
  let lines = 0
  return starts.map((start, index) => {
    const part = { name, text: text.slice(start, starts[index + 1]), linesBefore: lines }
    lines += countLines(part.text)
    return part
  })
}

/**
 * Parses the documents of a file. The values come from the API server's YAML reader, so that they match `kubectl
 * apply`: `no` is false, and `0644` is 420.
 */
async function parseManifests(file: UserFile): Promise<ParsedFile[]> {
  const position = { offset: 0, lines: file.linesBefore ?? 0 }
  const read = (await parseAllYaml(file)).map(async ({ document, mistake }) => {
    const [start = 0, , end] = document.range ?? []
    position.lines += countLines(file.text.slice(position.offset, start))
    position.offset = start
    const linesBefore = position.lines
    // The first line keeps its indentation, on which the meaning of the following lines depends.
    const text = ' '.repeat(start - 1 - file.text.slice(0, start).lastIndexOf('\n')) + file.text.slice(start, end)
    const json = await yamlToJson(text).catch((cause: unknown) => {
      throw new KobeError('config', `${file.name} cannot be parsed`, {
        why: errorMessage(cause).replace(/(?<=^line )\d+/, (line) => String(linesBefore + Number(line))),
        fix: 'correct that line',
      })
    })
    return { value: JSON.parse(json), mistake }
  })
  return await Promise.all(read)
}

/** Splits a field path such as `spec.addons[0].name` into its segments. */
export const fieldPathOf = (text: string): FieldPath => text.split(/[.[\]]+/).filter(Boolean)

/**
 * Validates `object` with a dry run on the API server, which stores nothing. A refusal is reported with the line in
 * `source`, the file that the object came from.
 */
export async function validateManifest(
  client: KubeClient,
  type: ResourceType,
  object: DraftObject,
  source: ParsedFile,
): Promise<void> {
  // The dry run is a create, because server-side apply answers an unknown field with a 500.
  const path = withQuery(collectionPath(type, object.metadata.namespace), { dryRun: 'All', fieldValidation: 'Strict' })
  try {
    await client.raw('POST', path, object)
  } catch (cause) {
    if (isKubeError(cause, 'AlreadyExists')) return
    throw isKubeError(cause) ? explained(cause, type, source) : cause
  }
}

/**
 * Converts the server's refusal into an error that names the offending line of the file. The error is returned
 * unchanged if the file is not at fault.
 */
function explained(cause: KubeError, type: ResourceType, source: ParsedFile): Error {
  const { message: why = cause.message, causes, status } = cause.details
  // The server's own message is passed on, because it states the size limit, which differs between hosts.
  if (status === 413) {
    const { message } = source.mistake(['spec'], 'is too large for the API server')
    return new UserError(message, { why, fix: SHRINK_TEMPLATE, cause })
  }
  if (cause.code !== 'Invalid' && cause.code !== 'BadRequest') return cause
  // An unknown field is extracted from the message, because the error's structured causes do not name it.
  const unknown = /unknown field "([^"]+)"/.exec(why)?.[1]
  const field = fieldPathOf(unknown ?? causes?.[0]?.field ?? 'metadata')
  const { message } = source.mistake(field, unknown === undefined ? 'is not valid' : `is not a field of a ${type.kind}`)
  const fix = `correct that line; docs/reference/kinds/${type.kind.toLowerCase()}.md lists the fields`
  return new UserError(message, { why: unknown === undefined ? why : undefined, fix, cause })
}
