/** Negotiates the response format: plain objects, a Table, or metadata only. */
import { notAcceptable } from '../errors.ts'

export interface MediaChoice {
  readonly form: 'object' | 'table' | 'metadata'
  /** The `meta.k8s.io` version of a Table or metadata response. */
  readonly version: 'v1' | 'v1beta1'
  readonly encoding: 'json' | 'yaml'
  /** Whether the client asked for the metadata of an object or of a list. A watch accepts either. */
  readonly of?: 'object' | 'list'
  /**
   * Set if the client asks for a PartialObjectMetadataList and prefers protobuf. The JSON items then omit `kind` and
   * `apiVersion`, as protobuf items do.
   */
  readonly hasBareItems?: true
}

const PROTOBUF = 'application/vnd.kubernetes.protobuf'
const PLAIN: MediaChoice = { form: 'object', version: 'v1', encoding: 'json' }

interface Clause {
  readonly type: string
  readonly quality: number
  readonly params: ReadonlyMap<string, string>
}

/**
 * Chooses the response format from an `Accept` header. `offersTransforms` says whether a Table or a metadata-only
 * response is possible.
 * @throws ApiError 406 if none of the accepted media types can be served.
 */
export function negotiate(accept: string | undefined, offersTransforms: boolean, isBuiltin = false): MediaChoice {
  if (accept === undefined || accept === 'application/json' || accept.trim() === '') return PLAIN
  const clauses = parseAccept(accept)
  for (const clause of clauses) {
    const choice = chooseBy(clause, offersTransforms)
    if (choice?.of === 'list' && clauses[0]?.type === PROTOBUF) return { ...choice, hasBareItems: true }
    if (choice !== undefined) return choice
  }
  // A client that accepts only protobuf gets JSON, although kube-apiserver would answer in protobuf. This works because
  // client-go decodes a response by its content type, whatever it asked for.
  if (isBuiltin && clauses.some(({ type, params }) => type === PROTOBUF && !params.has('as'))) return PLAIN
  throw notAcceptable(['application/json', 'application/yaml'])
}

function parseAccept(accept: string): Clause[] {
  const clauses = accept.split(',').map((text) => {
    const [type = '', ...params] = text.split(';').map((part) => part.trim())
    const pairs = params.map((part) => {
      const [name = '', value = ''] = part.split('=')
      return [name.trim().toLowerCase(), value.trim()] as const
    })
    const map = new Map(pairs)
    return { type: type.toLowerCase(), quality: Number(map.get('q') ?? '1'), params: map }
  })
  // Array sorting is stable: equal qualities keep the client's order.
  return clauses.sort((a, b) => b.quality - a.quality)
}

function chooseBy({ type, params }: Clause, offersTransforms: boolean): MediaChoice | undefined {
  const encoding = encodingOf(type)
  if (encoding === undefined) return undefined
  const as = params.get('as')
  if (as === undefined) return { ...PLAIN, encoding }
  const version = params.get('v')
  if (!offersTransforms || params.get('g') !== 'meta.k8s.io' || (version !== 'v1' && version !== 'v1beta1'))
    return undefined
  if (as === 'Table') return { form: 'table', version, encoding }
  if (as === 'PartialObjectMetadata') return { form: 'metadata', version, encoding, of: 'object' }
  if (as === 'PartialObjectMetadataList') return { form: 'metadata', version, encoding, of: 'list' }
  return undefined
}

function encodingOf(type: string): MediaChoice['encoding'] | undefined {
  if (type === 'application/json' || type === '*/*' || type === 'application/*') return 'json'
  return type === 'application/yaml' ? 'yaml' : undefined
}
