/** Whole numbers or percentages, and quantities. */
import { splitQuantity } from '../base/quantity.ts'

const PERCENT = /^(\d+)%$/

/** A percentage of `total` is rounded in the given direction. What is neither a number nor a percentage counts as 0. */
export function resolveIntOrPercent(value: number | string, total: number, round: 'up' | 'down'): number {
  if (typeof value === 'number') return value
  const percent = PERCENT.exec(value)?.[1]
  if (percent === undefined) return /^\d+$/.test(value) ? Number(value) : 0
  const exact = (Number(percent) * total) / 100
  return round === 'up' ? Math.ceil(exact) : Math.floor(exact)
}

/** Parses a quantity such as `500m` or `2Gi`; 0 if invalid. Precise enough to compare sums of requests. */
export function quantityOf(text: string | undefined): number {
  const parts = splitQuantity(String(text).trim())
  if (parts === undefined) return 0
  if (parts.form === 'exponent') return Number(text)
  const { sign, digits, power, binaryPower } = parts
  const value = sign * Number(digits) * 1024 ** binaryPower
  return power < 0 ? value / 10 ** -power : value * 10 ** power
}
