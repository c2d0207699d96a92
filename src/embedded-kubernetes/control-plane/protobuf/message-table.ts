/** Loads the generated table of protobuf messages, with each message's fields indexed by number and their flags turned into booleans. */
import { generated, splitName } from '../builtin/tables.ts'
import { ProtobufError } from './wire.ts'

export interface Field {
  /** The field's name in JSON. */
  readonly name: string
  /** The protobuf name of a scalar, the full name of a message, or the value type of a map. */
  readonly type: string
  readonly repeated: boolean
  /** True if, in JSON, the fields of this nested message appear directly in its parent. */
  readonly inline: boolean
  /** True if a zero on the wire is a real value and not an unset field, because the field is a Go pointer or is always written to JSON. */
  readonly keepsZero: boolean
  readonly map: boolean
  /** True if the field appears in JSON even when it is zero or empty. */
  readonly alwaysWritten: boolean
}

type FieldRow = readonly [name: string, type: string, flags: number]
type MessageRow = Readonly<Record<string, FieldRow>>

/** The bits of a field's flags in the generated table. */
const REPEATED = 1
const INLINE = 2
const KEEPS_ZERO = 4
const MAP = 8
const ALWAYS_WRITTEN = 16

const messages = new Map<string, ReadonlyMap<number, Field>>()

/**
 * Returns the fields of a message by their numbers.
 * @throws ProtobufError if the message is not in the table.
 */
export function messageFields(name: string): ReadonlyMap<number, Field> {
  const known = messages.get(name)
  if (known !== undefined) return known
  const { file, member } = splitName(name)
  const row = generated<Record<string, MessageRow>>(`protobuf/${file}`)[member]
  if (row === undefined) throw new ProtobufError(`the protobuf message ${name} is not known`)
  const fields = new Map(Object.entries(row).map(([number, field]) => [Number(number), toField(field)]))
  messages.set(name, fields)
  return fields
}

function toField([name, type, flags]: FieldRow): Field {
  return {
    name,
    type,
    repeated: (flags & REPEATED) !== 0,
    inline: (flags & INLINE) !== 0,
    keepsZero: (flags & KEEPS_ZERO) !== 0,
    map: (flags & MAP) !== 0,
    alwaysWritten: (flags & ALWAYS_WRITTEN) !== 0,
  }
}

const byJsonName = new Map<string, ReadonlyMap<string, Field>>()

/**
 * Returns the fields of a message by their JSON names, including those of inlined messages.
 * @throws ProtobufError if the message is not in the table.
 */
export function jsonFields(name: string): ReadonlyMap<string, Field> {
  const known = byJsonName.get(name)
  if (known !== undefined) return known
  const fields = new Map(
    [...messageFields(name).values()].flatMap((field) =>
      field.inline ? [...jsonFields(field.type)] : [[field.name, field] as const],
    ),
  )
  byJsonName.set(name, fields)
  return fields
}
