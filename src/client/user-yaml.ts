/** Parses the YAML files that users supply. The errors are those of `user-file.ts`, and quote no value. */
import type { Document, YAMLError } from 'yaml'
import { MAX_FILE_BYTES } from '../base/size-limits.ts'
import { yamlExcess } from '../base/structure-limits.ts'
import { MISPLACED_NO_BREAK_SPACE } from '../base/text-encoding.ts'
import { KobeError } from './errors.ts'
import {
  type FieldPath,
  lineAt,
  type ParsedFile,
  parsedFile,
  refuseExcess,
  syntaxError,
  tooLarge,
  type UserFile,
} from './user-file.ts'

type ParsedYaml = ParsedFile & { readonly document: Document }

/** Parses one YAML or JSON document. */
export async function parseYaml(file: UserFile): Promise<ParsedYaml> {
  const [first, second] = await yamlDocuments(file)
  if (second !== undefined) {
    throw new KobeError('config', `${file.name} contains more than one document`, {
      why: `another one starts at line ${lineAt(file, second.range[0])}`,
      fix: 'put each document in a file of its own',
    })
  }
  return await parsedYaml(file, first)
}

/** Parses all YAML or JSON documents. A whole file must have at least one, while a part of a file may have none. */
export async function parseAllYaml(file: UserFile): Promise<ParsedYaml[]> {
  const [first, ...others] = await yamlDocuments(file)
  if (first === undefined && file.linesBefore !== undefined) return []
  return await Promise.all([first, ...others].map((document) => parsedYaml(file, document)))
}

/** Parses the file's YAML documents and leaves out the empty ones, which `helm template` often writes. */
async function yamlDocuments(file: UserFile): Promise<Document.Parsed[]> {
  // The size is checked here too, because a file that is only searched is read with a larger limit.
  if (file.text.length > MAX_FILE_BYTES) throw tooLarge(file.name, MAX_FILE_BYTES)
  const { isScalar, Lexer, parseAllDocuments } = await import('yaml')
  refuseExcess(file, yamlExcess(file.text, new Lexer()))
  // `uniqueKeys` is off because the library's check takes quadratic time.
  const documents = parseAllDocuments(file.text, { prettyErrors: false, merge: true, uniqueKeys: false })
  const [error] = documents.flatMap(({ errors }) => errors)
  if (error !== undefined) throw yamlError(file, error)
  for (const document of documents) await refuseRepeatedKeys(file, document)
  return documents.filter(({ contents }) => !isScalar(contents) || contents.value !== null)
}

async function refuseRepeatedKeys(file: UserFile, document: Document): Promise<void> {
  const { isScalar, visit } = await import('yaml')
  visit(document, {
    Map(_key, { items }) {
      const seen = new Set<unknown>()
      for (const key of items.map((item) => item.key).filter(isScalar)) {
        if (seen.has(key.value)) throw syntaxError(file, lineAt(file, key.range?.[0] ?? 0), 'Map keys must be unique')
        seen.add(key.value)
      }
    },
  })
}

async function parsedYaml(file: UserFile, parsed: Document.Parsed | undefined): Promise<ParsedYaml> {
  const { isNode, isMap, Document } = await import('yaml')
  const document = parsed ?? new Document()
  const offsetOf = (path: FieldPath): number => {
    if (path.length === 0) return parsed?.range[0] ?? 0
    const parent = document.getIn(path.slice(0, -1), true)
    const node = isMap(parent)
      ? parent.items.find(({ key }) => String(key) === String(path.at(-1)))?.key
      : document.getIn(path, true)
    return (isNode(node) ? node.range?.[0] : undefined) ?? offsetOf(path.slice(0, -1))
  }
  return { ...parsedFile(file, resolveAliases(file, document), offsetOf), document }
}

/**
 * Turns an error of the YAML parser into a `KobeError`. The message is cut at its first colon, because the parser may
 * quote the file's content after it.
 */
function yamlError(file: UserFile, { pos, message }: YAMLError): KobeError {
  const invisible = file.text.search(MISPLACED_NO_BREAK_SPACE)
  if (invisible >= 0)
    return syntaxError(file, lineAt(file, invisible), 'a no-break space stands where YAML needs a space')
  return syntaxError(file, lineAt(file, pos[0]), message.split(': ', 1).join())
}

function resolveAliases(file: UserFile, document: Document): unknown {
  try {
    return document.toJS()
  } catch {
    const line = lineAt(file, file.text.search(/(?<=[\s[,])\*\S/))
    throw syntaxError(file, line, 'an alias (*name) has no anchor or expands too often; quote text that starts with *')
  }
}

/** Returns the document's value with each number, boolean and null as the text that the user wrote, so that `0755` and `1.10` stay as they are. */
export async function valueAsWritten(document: Document): Promise<unknown> {
  const { visit } = await import('yaml')
  const copy = document.clone()
  visit(copy, {
    Scalar(role, scalar) {
      if (role !== 'key' && typeof scalar.value !== 'string' && scalar.source) scalar.value = scalar.source
    },
  })
  return copy.toJS()
}
