/** CEL types, as declared by schemas and used in function signatures. */

export interface CelType {
  readonly kind:
    | 'bool'
    | 'bytes'
    | 'double'
    | 'duration'
    | 'dyn'
    /** The type of an expression that failed to compile. It is assignable everywhere, so each error is reported once. */
    | 'error'
    | 'int'
    | 'list'
    | 'map'
    | 'null'
    | 'object'
    /** A library type with its own functions, such as a quantity. */
    | 'opaque'
    | 'optional'
    /** A type parameter in a function signature. */
    | 'param'
    | 'string'
    | 'timestamp'
    | 'type'
    | 'uint'
  /** The name of an object type, opaque type or type parameter. */
  readonly name?: string
  /** The element type of a list or optional, or the value type of a map. */
  readonly item?: CelType
  readonly key?: CelType
  /** The fields of an object type. If this is undefined, the object may have any field. */
  readonly fields?: ReadonlyMap<string, CelType>
}

const simple = <K extends CelType['kind']>(kind: K): CelType & { kind: K } => ({ kind })

export const DYN = simple('dyn')
/** A type that is not determined yet, such as the item type of `[]`. Joining it with another type results in the other type. */
export const UNDECIDED = simple('dyn')
export const ERROR = simple('error')
export const BOOL = simple('bool')
export const INT = simple('int')
export const UINT = simple('uint')
export const DOUBLE = simple('double')
export const STRING = simple('string')
export const BYTES = simple('bytes')
export const NULL = simple('null')
export const TYPE = simple('type')
export const TIMESTAMP = simple('timestamp')
export const DURATION = simple('duration')

export const listOf = (item: CelType): CelType => ({ kind: 'list', item })
export const mapOf = (key: CelType, item: CelType): CelType => ({ kind: 'map', key, item })
export const optionalOf = (item: CelType): CelType => ({ kind: 'optional', item })
export const itemOf = (type: CelType): CelType => type.item ?? DYN

export const isDynamic = ({ kind }: CelType): boolean => kind === 'dyn' || kind === 'error'

/** Formats a type for error messages. */
export function formatType(type: CelType): string {
  switch (type.kind) {
    case 'list':
      return `list(${formatType(itemOf(type))})`
    case 'map':
      return `map(${formatType(type.key ?? DYN)}, ${formatType(itemOf(type))})`
    case 'optional':
      return `optional_type(${formatType(itemOf(type))})`
    case 'error':
      return '!error!'
    default:
      return type.name ?? TYPE_NAMES[type.kind] ?? type.kind
  }
}

const TYPE_NAMES: Readonly<Partial<Record<CelType['kind'], string>>> = {
  timestamp: 'timestamp',
  duration: 'duration',
  null: 'null',
}

/** The types bound to a signature's type parameters in one call. */
export type Bindings = Map<string, CelType>

/** Reports whether `from` is assignable to `to`, and binds the type parameters in `to`. */
export function isAssignable(from: CelType, to: CelType, bindings?: Bindings): boolean {
  if (to.kind === 'param') return bind(from, to.name ?? '', bindings)
  if (isDynamic(from) || isDynamic(to)) return true
  if (from.kind === 'null') return NULLABLE.has(to.kind)
  if (from.kind !== to.kind) return false
  switch (from.kind) {
    case 'list':
    case 'optional':
      return isAssignable(itemOf(from), itemOf(to), bindings)
    case 'map':
      return isAssignable(from.key ?? DYN, to.key ?? DYN, bindings) && isAssignable(itemOf(from), itemOf(to), bindings)
    case 'object':
    case 'opaque':
      return from.name === to.name
    default:
      return true
  }
}

const NULLABLE: ReadonlySet<CelType['kind']> = new Set([
  'null',
  'object',
  'opaque',
  'optional',
  'timestamp',
  'duration',
])

function bind(from: CelType, name: string, bindings: Bindings | undefined): boolean {
  const joined = joinTypes(bindings?.get(name) ?? UNDECIDED, from)
  if (joined !== undefined) bindings?.set(name, joined)
  return joined !== undefined
}

/** Returns `type` with each type parameter replaced by the type that is bound to it. */
export function substitute(type: CelType, bindings: Bindings): CelType {
  if (type.kind === 'param') return bindings.get(type.name ?? '') ?? UNDECIDED
  if (type.item === undefined) return type
  const item = substitute(type.item, bindings)
  return type.key === undefined ? { ...type, item } : { ...type, item, key: substitute(type.key, bindings) }
}

/** Returns the more general of two types, or undefined if they are incompatible. */
export function joinTypes(left: CelType, right: CelType): CelType | undefined {
  if (left === UNDECIDED || right === UNDECIDED) return left === UNDECIDED ? right : left
  if (isDynamic(left)) return left
  if (isDynamic(right)) return right
  if (left.kind === right.kind && left.item !== undefined) return joinContainers(left, right)
  if (isAssignable(right, left)) return left
  return isAssignable(left, right) ? right : undefined
}

function joinContainers(left: CelType, right: CelType): CelType | undefined {
  const item = joinTypes(itemOf(left), itemOf(right))
  if (item === undefined || left.key === undefined) return item && { ...left, item }
  const key = joinTypes(left.key, right.key ?? DYN)
  return key && mapOf(key, item)
}

const SIMPLE: Readonly<Record<string, CelType>> = {
  bool: BOOL,
  bytes: BYTES,
  double: DOUBLE,
  duration: DURATION,
  dyn: DYN,
  int: INT,
  null: NULL,
  string: STRING,
  timestamp: TIMESTAMP,
  type: TYPE,
  uint: UINT,
}

/**
 * Parses a type in a function signature, such as `int`, `list<A>`, `map<string, int>` or `optional<A>`. A single
 * capital letter is a type parameter, and any other unknown name is an opaque type.
 */
export function parseType(text: string): CelType {
  const known = SIMPLE[text]
  if (known !== undefined) return known
  if (/^[A-Z]$/.test(text)) return { kind: 'param', name: text }
  const [, outer, inner = ''] = /^(list|map|optional)<(.+)>$/.exec(text) ?? []
  if (outer === undefined) return { kind: 'opaque', name: text }
  if (outer !== 'map') return outer === 'list' ? listOf(parseType(inner)) : optionalOf(parseType(inner))
  const comma = inner.indexOf(',')
  return mapOf(parseType(inner.slice(0, comma).trim()), parseType(inner.slice(comma + 1).trim()))
}
