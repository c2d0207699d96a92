/** Converts Kubernetes quantities, and values that are an integer or a percentage, to numbers. */
import { splitQuantity } from '../base/quantity.ts'

const PERCENT = /^(\d+)%$/

/** Converts an integer, or a percentage of `total`, to a number. A percentage is rounded in the given direction. Any other text gives 0. */
export function resolveIntOrPercent(value: number | string, total: number, round: 'up' | 'down'): number {
  if (typeof value === 'number') return value
  const percent = PERCENT.exec(value)?.[1]
  if (percent === undefined) return /^\d+$/.test(value) ? Number(value) : 0
  const exact = (Number(percent) * total) / 100
  return round === 'up' ? Math.ceil(exact) : Math.floor(exact)
}

/**
 * Parses a quantity such as `500m` or `2Gi`, and returns 0 if it is invalid. The result is a floating-point number,
 * which is precise enough to compare sums of resource requests.
 */
export function quantityOf(text: string | undefined): number {
  const parts = splitQuantity(String(text).trim())
  if (parts === undefined) return 0
  if (parts.form === 'exponent') return Number(text)
  const { sign, digits, power, binaryPower } = parts
  const value = sign * Number(digits) * 1024 ** binaryPower
  return power < 0 ? value / 10 ** -power : value * 10 ** power
}
