/**
 * Finds the schema at a path such as `.spec.replicas` or `.metadata['x.y']`. A CEL rule's `fieldPath` and a CRD's
 * selectable fields use such paths.
 */
import { own } from './json.ts'
import { childNode, namedNodes, type SchemaNode } from './schema-node.ts'

interface FoundPath {
  /** The field names in the path, up to the first invalid step. */
  readonly segments: readonly string[]
  /** The schema at the path. It is undefined if any value is allowed there (`additionalProperties: true`), or if `problem` is set. */
  readonly schema: SchemaNode | undefined
  /** The error message, if the path is invalid. */
  readonly problem?: string
}

const TOKEN = /'(?:\\.|[^'\\])*'|[.[\]]|[^.[\]]+/gs

/** Looks up `path` in a schema. If `arrayNotation` is false, a step written as `['x']` is an error. */
export function findFieldPath(root: SchemaNode, path: string, arrayNotation = true): FoundPath {
  const tokens = path.match(TOKEN) ?? []
  const segments: string[] = []
  let schema: SchemaNode | undefined = root
  for (let position = 0; position < tokens.length;) {
    const step = readStep(tokens, position, arrayNotation)
    if (typeof step === 'string') return { segments, schema: undefined, problem: step }
    const next: SchemaNode | 'none' | undefined = schema === undefined ? undefined : stepInto(schema, step.name)
    if (next === 'none') return { segments, schema: undefined, problem: 'does not refer to a valid field' }
    segments.push(step.name)
    schema = next
    position = step.end
  }
  return { segments, schema }
}

interface Step {
  readonly name: string
  readonly end: number
}

/** Reads `.name` or `['name']`. A string result is an error message. */
function readStep(tokens: readonly string[], position: number, arrayNotation: boolean): Step | string {
  const [start = '', name, close] = tokens.slice(position, position + 3)
  if (start !== '.' && start !== '[') return `expected [ or . but got: ${start}`
  if (start === '[' && !arrayNotation) return 'array notation is not allowed'
  if (name === undefined) return 'unexpected end of JSON path'
  if (start === '.') return { name, end: position + 2 }
  if (!/^'.*'$/s.test(name)) return `expected single quoted string but got ${name}`
  if (close !== ']') return close === undefined ? 'unexpected end of JSON path' : `expected ] but got ${close}`
  return { name: name.slice(1, -1).replace(/\\(.)/gs, '$1'), end: position + 3 }
}

function stepInto(schema: SchemaNode, name: string): SchemaNode | 'none' | undefined {
  if (namedNodes(schema).length > 0) return childNode(childNode(schema, 'properties') ?? {}, name) ?? 'none'
  const rest = own(schema, 'additionalProperties')
  if (rest === undefined || rest === null) return 'none'
  return childNode(schema, 'additionalProperties')
}
