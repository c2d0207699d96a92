/**
 * Parses Kubernetes quantities, and formats them in the canonical form that the API server shows: `0.5` becomes `500m`,
 * and `1024Mi` becomes `1Gi`. A quantity keeps its form (decimal, binary or exponent), and gets the largest unit that
 * needs no fraction. A binary quantity below 1024 becomes decimal. Fractions finer than a billionth are rounded up.
 * [k8s apimachinery resource]
 */

const QUANTITY = /^([+-]?)(\d+\.?\d*|\.\d+)(?:([KMGTPE]i)|([numkMGTPE]?)|[eE]([+-]?\d+))$/
/** The maximum length of a quantity's text. Longer text counts as invalid, and real quantities are much shorter. */
const MAX_LENGTH = 64

const DECIMAL_SUFFIXES = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E']
const BINARY_SUFFIXES = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei']
const MAX_EXPONENT = 18
/** The number of decimal places that an amount has, which means that amounts are counted in billionths. */
const SCALE = 9
/** The quantity `1` in billionths. */
export const UNIT = 10n ** BigInt(SCALE)

export const QUANTITY_RULE =
  "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"

export interface Quantity {
  /** The value in billionths, so that `1` is stored as 10^9. */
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

/** The parts of a quantity's text. Its value is `sign * digits * 10^power * 1024^binaryPower`. */
interface Parts {
  readonly sign: 1 | -1
  readonly digits: string
  readonly power: number
  readonly binaryPower: number
  readonly form: Quantity['form']
}

/** Splits a quantity into its sign, digits and powers. Returns undefined if it is invalid. */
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

/** Returns the absolute value of a quantity in billionths, rounded up. */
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

/**
 * Divides the amount by 1000 for as long as it is divisible and a larger suffix exists. `groups` is the resulting index
 * into `DECIMAL_SUFFIXES`. Zero gets the empty suffix.
 */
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

/** Returns true for an extended resource, such as `nvidia.com/gpu`. Kubernetes counts no name under `kubernetes.io` as one. */
export const isExtended = (resource: string): boolean =>
  resource.includes('/') && !resource.includes('kubernetes.io/') && !resource.startsWith('requests.')
