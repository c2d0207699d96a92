/** Bounds on sizes and costs. The arithmetic saturates at `UNBOUNDED` instead of overflowing. */

export interface Size {
  readonly min: number
  readonly max: number
}

/** The largest cost, as in kube-apiserver. It also represents every higher cost. */
export const UNBOUNDED = 2 ** 64

export const UNKNOWN_SIZE: Size = { min: 0, max: UNBOUNDED }

export const fixedSize = (size: number): Size => ({ min: size, max: size })

const bounded = (value: number): number => Math.min(UNBOUNDED, value)

export const plus = (...costs: readonly number[]): number => bounded(costs.reduce((sum, cost) => sum + cost, 0))

export const product = (left: number, right: number): number => bounded(left * right)

/** Multiplies `amount` by `factor` and rounds up. */
export const scaled = (amount: number, factor: number): number => bounded(Math.ceil(amount * factor))

export const addSizes = (left: Size, right: Size): Size => ({
  min: plus(left.min, right.min),
  max: plus(left.max, right.max),
})

export const multiplySizes = (left: Size, right: Size): Size => ({
  min: product(left.min, right.min),
  max: product(left.max, right.max),
})

/** Returns the smallest range that covers both sizes. */
export const uniteSizes = (left: Size, right: Size): Size => ({
  min: Math.min(left.min, right.min),
  max: Math.max(left.max, right.max),
})
