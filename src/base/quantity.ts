/**
 * Quantities in the one form that the API server shows: `0.5` and `500m` are the same, as are `1024Mi` and `1Gi`. A
 * decimal quantity takes the largest suffix without a fraction, a binary one likewise, and binary ones below 1024 become
 * decimal. Fractions finer than a billionth are rounded up. [k8s apimachinery resource]
 */

const QUANTITY = /^([+-]?)(\d+\.?\d*|\.\d+)(?:([KMGTPE]i)|([numkMGTPE]?)|[eE]([+-]?\d+))$/
/** The maximum length that is parsed. Real quantities are much shorter. */
const MAX_LENGTH = 64

const DECIMAL_SUFFIXES = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const BINARY_SUFFIXES = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
const MAX_EXPONENT = 18
/** Values are counted in billionths. */
const SCALE = 9
/** The amount of the quantity `1`. */
export const UNIT = 10n ** BigInt(SCALE)

export const QUANTITY_RULE =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"

export interface Quantity {
  /** In billionths. */
  readonly amount: bigint
  readonly form: 'decimal' | 'binary' | 'exponent'
}

/** Returns the canonical form, or undefined for an invalid quantity. */
export function canonicalQuantity(value: string | number): string | undefined {
  const parsed = parseQuantity(String(value))
  return parsed && quantityText(parsed)
}

export function quantityText({ amount, form }: Quantity): string {
  return amount < 0n ? `-${TEXTS[form](-amount)}` : TEXTS[form](amount)
}

/** Returns the value times 10^9, or undefined for an invalid quantity. */
export function quantityInBillionths(value: string): bigint | undefined {
  return parseQuantity(value)?.amount
}

/** The value is `digits` times 10 to the `power`, times 1024 to the `binaryPower`. */
interface Parts {
  readonly sign: 1 | -1
  readonly digits: string
  readonly power: number
  readonly binaryPower: number
  readonly form: Quantity['form']
}

/** Returns undefined for an invalid quantity. */
export function splitQuantity(text: string): Parts | undefined {
  const match = text.length > MAX_LENGTH ? null : QUANTITY.exec(text)
  if (match === null) return undefined
  const [, sign, digits = '', binary = '', decimal = '', exponent] = match
  const form = binary === '' ? 'decimal' : 'binary'
  return {
    sign: sign === '-' ? -1 : 1,
    digits,
    power: exponent === undefined ? DECIMAL_SUFFIXES.indexOf(decimal) * 3 - SCALE : Number(exponent),
    binaryPower: BINARY_SUFFIXES.indexOf(binary),
    form: exponent === undefined ? form : 'exponent',
  }
}

export function parseQuantity(value: string, maxExponent = MAX_EXPONENT): Quantity | undefined {
  const parts = splitQuantity(value.trim())
  if (parts === undefined || Math.abs(parts.power) > maxExponent) return undefined
  return { amount: BigInt(parts.sign) * scaled(parts), form: parts.form }
}

const TEXTS = { decimal: decimalText, binary: binaryText, exponent: exponentText }

/** The amount in billionths, rounded up. */
function scaled({ digits, power, binaryPower }: Parts): bigint {
  const [whole = '', fraction = ''] = digits.split('.')
  const mantissa = BigInt(`${whole}${fraction}` || '0') * 1024n ** BigInt(binaryPower)
  const shift = SCALE + power - fraction.length
  if (shift >= 0) return mantissa * 10n ** BigInt(shift)
  return divideUp(mantissa, 10n ** BigInt(-shift))
}

const divideUp = (value: bigint, divisor: bigint): bigint => (value + divisor - 1n) / divisor

function binaryText(amount: bigint): string {
  if (amount < 1024n * UNIT) return decimalText(amount)
  let value = divideUp(amount, UNIT)
  let index = 0
  while (index < BINARY_SUFFIXES.length - 1 && value % 1024n === 0n) {
    value /= 1024n
    index++
  }
  return `${value}${BINARY_SUFFIXES[index]}`
}

function decimalText(amount: bigint): string {
  const [value, groups] = withoutThousands(amount)
  return `${value}${DECIMAL_SUFFIXES[groups]}`
}

function exponentText(amount: bigint): string {
  const [value, groups] = withoutThousands(amount)
  const power = groups * 3 - SCALE
  return power === 0 ? String(value) : `${value}e${power}`
}

/** Divides the amount by 1000 while it is divisible, up to the largest suffix. Zero has no suffix. */
function withoutThousands(amount: bigint): [value: bigint, groups: number] {
  if (amount === 0n) return [0n, SCALE / 3]
  let value = amount
  let groups = 0
  while (groups < DECIMAL_SUFFIXES.length - 1 && value % 1000n === 0n) {
    value /= 1000n
    groups++
  }
  return [value, groups]
}
