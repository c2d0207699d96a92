/** A CEL evaluation error, such as `no such key: x`. `&&` and `||` ignore it if their other operand decides the result. */
export class CelError extends Error {
  readonly code: 'evaluation' | 'noSuchOverload'

  constructor(message: string, code: CelError['code'] = 'evaluation') {
    super(message)
    this.name = 'CelError'
    this.code = code
  }
}

/** The error of an expression that exceeded its cost or time limit. Unlike a CelError, it is never ignored by `&&` or `||`. */
export class CelCostError extends Error {
  readonly code = 'costExceeded'

  constructor() {
    super('operation cancelled: actual cost limit exceeded')
    this.name = 'CelCostError'
  }
}

export const noSuchOverload = (): CelError => new CelError('no such overload', 'noSuchOverload')
