/** Random schemas, each with a way to make values for it. Most values are valid, so that sequences of writes get far. */
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { LEAVES } from './leaves.ts'

export interface Shape {
  readonly schema: Record<string, unknown>
  /** With `isSound`, the value passes the schema. */
  value(isSound: boolean): unknown
}

export class Dice {
  readonly #random: () => number

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  chance(share: number): boolean {
    return this.#random() < share
  }

  pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!
  }

  /** Returns about this share of the items, in random order. */
  some<T>(items: readonly T[], share: number): T[] {
    const ranked = items.map((item) => ({ item, rank: this.#random() })).filter(({ rank }) => rank < share)
    return ranked.sort((left, right) => left.rank - right.rank).map(({ item }) => item)
  }
}

const RULES = 'x-kubernetes-validations'
const LIST_TYPE = 'x-kubernetes-list-type'

function leaf(dice: Dice): Shape {
  const [schema, good, bad] = dice.pick(LEAVES)
  const isPlain = !(RULES in schema)
  return {
    schema: {
      ...schema,
      ...(isPlain && dice.chance(0.2) && { default: good[0] }),
      ...(dice.chance(0.1) && { nullable: true }),
    },
    value: (isSound) =>
      dice.pick(isSound || dice.chance(0.6) ? good : [...bad, ...(dice.chance(0.2) ? [null] : [])]) ??
      (isSound ? good[0] : null),
  }
}

function list(dice: Dice, depth: number): Shape {
  const item = shapeOf(dice, depth)
  const { default: _unused, ...items } = item.schema
  return {
    schema: { type: 'array', maxItems: 3, items, ...(dice.chance(0.5) && { [LIST_TYPE]: 'atomic' }) },
    value: (isSound) => dice.some(isSound ? [1, 2] : [1, 2, 3, 4], 0.6).map(() => item.value(isSound)),
  }
}

function set(dice: Dice): Shape {
  const [type, items] = dice.pick<[string, unknown[]]>([
    ['string', ['x', 'y', 'z']],
    ['integer', [1, 2, 3]],
  ])
  const rules = [{ rule: 'oldSelf.all(x, x in self)', message: 'only grows' }]
  return {
    schema: {
      type: 'array',
      maxItems: 9,
      [LIST_TYPE]: 'set',
      items: { type, ...(type === 'string' && { maxLength: 5 }) },
      ...(dice.chance(0.2) && { [RULES]: rules }),
    },
    value: (isSound) => dice.some(isSound ? items : [...items, items[0]], 0.6),
  }
}

function keyedList(dice: Dice, depth: number): Shape {
  const item = object(dice, depth, ['p', 'q'])
  const hasPort = dice.chance(0.4)
  const keys = { name: { type: 'string' }, ...(hasPort && { port: { type: 'integer', default: 80 } }) }
  const properties = { ...(item.schema['properties'] as object), ...keys }
  const { 'x-kubernetes-map-type': _granular, ...rest } = item.schema
  return {
    schema: {
      type: 'array',
      maxItems: 5,
      [LIST_TYPE]: 'map',
      'x-kubernetes-list-map-keys': Object.keys(keys),
      items: { ...rest, properties, required: ['name'] },
    },
    value: (isSound) =>
      dice.some(isSound ? ['k', 'l'] : ['k', 'l', 'k'], 0.7).map((name) => ({
        ...(item.value(isSound) as object),
        name,
        ...(hasPort && dice.chance(0.4) && { port: dice.pick([80, 81]) }),
      })),
  }
}

function map(dice: Dice, depth: number): Shape {
  const entry = shapeOf(dice, depth)
  const { default: _unused, ...additionalProperties } = entry.schema
  const rules = [{ rule: "!('z' in self)", fieldPath: dice.pick(['.z', "['z']", "['a.b']"]), ...ruleOptions(dice) }]
  return {
    schema: {
      type: 'object',
      maxProperties: 3,
      additionalProperties,
      ...(dice.chance(0.2) && { 'x-kubernetes-map-type': 'atomic' }),
      ...('type' in additionalProperties && dice.chance(0.4) && { [RULES]: rules }),
    },
    value: (isSound) =>
      Object.fromEntries(
        dice.some(isSound ? ['k', 'a.b'] : ['k', 'a.b', 'z'], 0.6).map((key) => [key, entry.value(isSound)]),
      ),
  }
}

const ruleOptions = (dice: Dice): object => ({
  ...dice.pick([
    {},
    { message: 'not so' },
    { messageExpression: "'no' + 't so'" },
    { message: 'static', messageExpression: "''" },
  ]),
  ...dice.pick([
    {},
    {},
    { reason: 'FieldValueForbidden' },
    { reason: 'FieldValueRequired' },
    { reason: 'FieldValueDuplicate' },
  ]),
})

export function object(dice: Dice, depth: number, names: readonly string[]): Shape {
  const fields = names.map((name) => [name, shapeOf(dice, depth)] as const)
  const [first, second] = fields.filter(([, { schema }]) => 'type' in schema).map(([name]) => name)
  const rules = [
    { rule: `has(self.${first}) || !has(self.${second})`, fieldPath: `.${second}` },
    { rule: `!has(oldSelf.${first}) || has(self.${first})` },
    { rule: `oldSelf.hasValue() || has(self.${first})`, optionalOldSelf: true },
  ].slice(0, isCorrelated(depth) ? 3 : 1)
  return {
    schema: {
      type: 'object',
      properties: Object.fromEntries(fields.map(([name, { schema }]) => [name, schema])),
      ...(dice.chance(0.1) && { required: [names[0]] }),
      ...(depth < 2 && dice.chance(0.15) && { 'x-kubernetes-map-type': 'atomic' }),
      ...(second !== undefined && dice.chance(0.3) && { [RULES]: [{ ...dice.pick(rules), ...ruleOptions(dice) }] }),
    },
    value: (isSound) => Object.fromEntries(dice.some(fields, 0.7).map(([name, shape]) => [name, shape.value(isSound)])),
  }
}

/** Deeper objects may lie in a list without keys, where a rule cannot read `oldSelf`. */
const isCorrelated = (depth: number): boolean => depth === 2

function shapeOf(dice: Dice, depth: number): Shape {
  if (depth === 0 || dice.chance(0.5)) return leaf(dice)
  return dice.pick([list, set, keyedList, map, () => object(dice, depth - 1, ['p', 'q'])])(dice, depth - 1)
}
