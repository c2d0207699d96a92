/** Schemas without parts, each with values that pass it and values that do not. */

type Leaf = readonly [schema: Record<string, unknown>, good: readonly unknown[], bad: readonly unknown[]]

const rules = (rule: string, options = {}) => ({ 'x-kubernetes-validations': [{ rule, ...options }] })
const text = (format: string, more = {}) => ({ type: 'string', maxLength: 60, format, ...more })
const UUID = (version: number) => `123e4567-e89b-${version}2d3-a456-426614174000`.toUpperCase()
const FREE = { 'x-kubernetes-preserve-unknown-fields': true }

export const LEAVES: readonly Leaf[] = [
  [text('bsonobjectid'), ['507f1f77bcf86cd799439011'], ['507f']],
  [text('byte'), ['YQ==', 'YWI='], ['YQ', '', 'a b']],
  [text('cidr'), ['10.0.0.0/8', 'fd00::/64', '10.0.0.1/8'], ['10.0.0.0', '10.0.0.0/33']],
  [text('creditcard'), ['4111111111111111', '4111-1111-1111-1111'], ['4111111111111112']],
  [text('date'), ['2020-02-29'], ['2021-02-29', '2020-1-1']],
  [text('date-time'), ['2020-01-01T00:00:00Z', '2020-01-01T00:00:00.5+01:00'], ['2020-01-01', '2020-01-01T24:00:00Z']],
  [text('duration'), ['1h', '3d', '2 weeks', '0'], ['h', '5', '3 years', '1 sx']],
  [text('email'), ['a@b.c', 'A <a@b>'], ['a', 'a@b@c']],
  [text('hexcolor'), ['#fff', 'a0a0a0'], ['#ffff']],
  [text('hostname'), ['a.example', 'a'], ['-a', 'a..b', 'a.1']],
  [text('ipv4'), ['10.0.0.1', '010.0.0.1'], ['10.0.0', '::1']],
  [text('ipv6'), ['::1', '::ffff:10.0.0.1'], ['10.0.0.1', ':::']],
  [text('isbn'), ['0321751043', '978-0321751041'], ['0321751044']],
  [text('isbn10'), ['0321751043'], ['9780321751041']],
  [text('isbn13'), ['9780321751041'], ['0321751043']],
  [text('k8s-short-name'), ['a-b'], ['a.b', 'A']],
  [text('k8s-long-name'), ['a.b'], ['a_b', 'a.']],
  [text('mac'), ['00:11:22:33:44:55', '0011.2233.4455'], ['00:11:22']],
  [text('password'), ['secret', ''], [1]],
  [text('rgbcolor'), ['rgb(1, 2, 3)'], ['rgb(256,0,0)']],
  [text('ssn'), ['111-22-3333'], ['111223333']],
  [text('uri'), ['https://a.example/b?c', '/a'], ['a', 'http://a b']],
  [text('uuid'), [UUID(1)], ['123']],
  [text('uuid3'), [UUID(3)], [UUID(4)]],
  [text('uuid4'), [UUID(4)], [UUID(5)]],
  [text('uuid5'), [UUID(5)], [UUID(3)]],
  [text('unknown'), ['a'], [true]],
  [
    text('duration', rules("self >= duration('1h')")),
    ['3d', '28 weeks', '1h', '1 hour 5 min', '1w2d'],
    ['59m', '10 seconds', '5 millis', '0'],
  ],
  [
    text('duration', rules("self < duration('50h')", { messageExpression: 'string(self)' })),
    ['2d', '1.5h', '1.1d'],
    ['3 days', '1wk'],
  ],
  [text('date', rules("self > timestamp('2020-01-01T00:00:00Z')")), ['2020-01-02'], ['2020-01-01', 'soon']],
  [
    text('date-time', rules('self.getFullYear() == 2020')),
    ['2020-06-01T00:00:00Z', '2020-06-01T00:00:00.123+02:00'],
    ['2019-06-01T00:00:00Z'],
  ],
  [text('byte', rules('size(self) == 1')), ['YQ=='], ['YWI=']],
  [text('', rules("self.matches('^a+$')", { reason: 'FieldValueForbidden' })), ['a', 'aa'], ['b']],
  [text('', rules("isQuantity(self) && quantity(self).isLessThan(quantity('1Gi'))")), ['1Mi', '5'], ['2Gi', 'a']],
  [text('', rules('ip(self).family() == 4')), ['10.0.0.1'], ['::1', 'a']],
  [{ type: 'string', minLength: 2, maxLength: 3 }, ['ab', 'äöü'], ['a', 'abcd', 1]],
  [{ type: 'string', pattern: '^[a-c]+$' }, ['a', 'bc'], ['d', '']],
  [{ type: 'string', enum: ['A', 'B'] }, ['A', 'B'], ['C', 1]],
  [{ type: 'string', oneOf: [{ pattern: '^a' }, { pattern: 'b$' }] }, ['a', 'b'], ['ab', 'c']],
  [{ type: 'string', not: { enum: ['x'] }, allOf: [{ minLength: 1 }] }, ['a'], ['x', '']],
  [{ type: 'integer', minimum: 1, maximum: 5 }, [1, 5], [0, 6, 1.5, '1']],
  [{ type: 'integer', format: 'int32' }, [0, -2_147_483_648], [2_147_483_648]],
  [{ type: 'integer', format: 'int64', multipleOf: 2 }, [2, 4_294_967_296], [3]],
  [{ type: 'integer', ...rules('10 / self > 1', { reason: 'FieldValueDuplicate' }) }, [1, 2], [0, 10]],
  [{ type: 'number', minimum: 0, exclusiveMinimum: true, maximum: 2.5 }, [0.5, 2], [0, 2.75, 'a']],
  [{ type: 'number', format: 'float', ...rules('self < 1.5') }, [1, 0.25], [2, 1.5]],
  [{ type: 'boolean' }, [true, false], ['true', 0]],
  [{ 'x-kubernetes-int-or-string': true }, [1, '5%'], [true, 1.5]],
  [
    { 'x-kubernetes-int-or-string': true, ...rules("type(self) == int ? self > 0 : self != '0%'") },
    [1, '5%'],
    [0, '0%'],
  ],
  [{ type: 'object', ...FREE }, [{ b: 1, a: { z: [{ y: 1, x: 2 }], B: 'c' } }, { a: { c: 2 } }, {}], ['a']],
  [FREE, [{ b: 1, a: 2 }, [2, { b: 1, a: 2 }], 'a'], []],
  [
    { type: 'object', 'x-kubernetes-embedded-resource': true, ...FREE },
    [{ kind: 'K', apiVersion: 'v1', metadata: { name: 'n', labels: { b: 'c', a: 'd' } }, data: 1 }],
    [{ kind: 'K' }, { kind: 'K', apiVersion: 'a/b/c' }],
  ],
]
