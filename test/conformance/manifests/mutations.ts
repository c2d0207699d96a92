/** Generates every single-field mistake of a few kinds in a manifest, so the fields are not chosen selectively. */
import { isRecord } from '../../../src/base/is-record.ts'

export interface Mutation {
  /** The path and what was done to it. */
  readonly name: string
  readonly value: unknown
}

const TEXTS = ['', 'Bad Value=', 'other', '/a/../b', 'x'.repeat(64)]
const QUANTITIES = ['-1', '0', '1500m', '900Gi']
const NUMBERS = [-1, 0, 200, 100_001]
const KEYS = ['Bad Key', 'other']
/** Maps whose keys the author of a manifest chooses. */
const MAPS = /\.(labels|annotations|matchLabels|nodeSelector|data|requests|limits|hard|capacity|max)$/

export function mutationsOf(value: unknown, path = ''): Mutation[] {
  if (Array.isArray(value)) return ofList(value, path)
  if (isRecord(value)) return Object.keys(value).flatMap((key) => ofField(value, key, path))
  return replacementsOf(value).map((other) => ({
    name: `${path} = ${JSON.stringify(other).replace(/x{64}/, 'x*64')}`,
    value: other,
  }))
}

function replacementsOf(value: unknown): readonly unknown[] {
  if (typeof value === 'boolean') return [!value]
  if (typeof value === 'number') return NUMBERS
  if (/^\d+%$/.test(String(value))) return ['0%', '200%', '5', -1]
  return /^\d+(m|[MG]i)?$/.test(String(value)) ? QUANTITIES : TEXTS
}

function ofList(list: readonly unknown[], path: string): Mutation[] {
  return [
    { name: `${path} = []`, value: [] },
    ...list.flatMap((item, index) => [
      { name: `${path}[${index}] twice`, value: [...list, item] },
      ...mutationsOf(item, `${path}[${index}]`).map(({ name, value }) => ({ name, value: list.with(index, value) })),
    ]),
  ]
}

function ofField(object: Readonly<Record<string, unknown>>, key: string, path: string): Mutation[] {
  const { [key]: field, ...rest } = object
  return [
    { name: `${path}.${key} removed`, value: rest },
    ...(MAPS.test(path) ? KEYS : []).map((other) => ({
      name: `${path}.${key} renamed to ${other}`,
      value: { ...rest, [other]: field },
    })),
    ...mutationsOf(field, `${path}.${key}`).map(({ name, value }) => ({ name, value: { ...object, [key]: value } })),
  ]
}
