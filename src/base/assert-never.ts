/** Call this in the `default` case of a switch over a union, so that an unhandled member of the union is a type error. */
export function assertNever(value: never): never {
  throw new Error(`unhandled case: ${JSON.stringify(value)}`)
}
