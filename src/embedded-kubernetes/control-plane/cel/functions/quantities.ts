/** The CEL functions for quantities such as `500m` and `1Gi`. Amounts are exact to a billionth. [k8s: CEL quantity library] */
import { parseQuantity, QUANTITY_RULE, UNIT } from '../../../../base/quantity.ts'
import { CelError } from '../cel-error.ts'
import { OpaqueValue } from '../cel-value.ts'
import type { FunctionTable } from './overload.ts'

const MAX_EXPONENT = 100

/**
 * Returns a quantity's amount in billionths, or undefined if the text is invalid. White space around it is invalid
 * here, although a quantity field of an object accepts it.
 */
const parse = (text: string): bigint | undefined =>
  text === text.trim() ? parseQuantity(text, MAX_EXPONENT)?.amount : undefined

const quantity = (amount: bigint): OpaqueValue => new OpaqueValue('kubernetes.Quantity', amount, String(amount))
const of = (value: OpaqueValue): bigint => value.payload as bigint
const signOf = (amount: bigint): bigint => BigInt(Math.sign(Number(amount)))
const isInteger = (value: OpaqueValue): boolean => BigInt.asIntN(64, of(value) / UNIT) * UNIT === of(value)

function asInteger(value: OpaqueValue): bigint {
  if (!isInteger(value)) throw new CelError('cannot convert value to integer')
  return of(value) / UNIT
}

export const QUANTITIES: FunctionTable = {
  'quantity(string): kubernetes.Quantity': (text: string) => {
    const value = parse(text)
    if (value === undefined) throw new CelError(QUANTITY_RULE)
    return quantity(value)
  },
  'isQuantity(string): bool': (text: string) => parse(text) !== undefined,
  'sign(kubernetes.Quantity): int': (value: OpaqueValue) => signOf(of(value)),
  'kubernetes.Quantity.isInteger(): bool': isInteger,
  'kubernetes.Quantity.asInteger(): int': asInteger,
  'kubernetes.Quantity.asApproximateFloat(): double': (value: OpaqueValue) => Number(`${of(value)}e-9`),
  'kubernetes.Quantity.isGreaterThan(kubernetes.Quantity): bool': (a: OpaqueValue, b: OpaqueValue) => of(a) > of(b),
  'kubernetes.Quantity.isLessThan(kubernetes.Quantity): bool': (a: OpaqueValue, b: OpaqueValue) => of(a) < of(b),
  'kubernetes.Quantity.compareTo(kubernetes.Quantity): int': (a: OpaqueValue, b: OpaqueValue) => signOf(of(a) - of(b)),
  'kubernetes.Quantity.add(kubernetes.Quantity): kubernetes.Quantity': (a: OpaqueValue, b: OpaqueValue) =>
    quantity(of(a) + of(b)),
  'kubernetes.Quantity.add(int): kubernetes.Quantity': (a: OpaqueValue, b: bigint) => quantity(of(a) + b * UNIT),
  'kubernetes.Quantity.sub(kubernetes.Quantity): kubernetes.Quantity': (a: OpaqueValue, b: OpaqueValue) =>
    quantity(of(a) - of(b)),
  'kubernetes.Quantity.sub(int): kubernetes.Quantity': (a: OpaqueValue, b: bigint) => quantity(of(a) - b * UNIT),
}
