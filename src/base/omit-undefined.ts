/** `T`, whose optional fields may also be given as undefined. */
type WithUndefined<T> = { [K in keyof T]: T[K] | (Record<never, never> extends Pick<T, K> ? undefined : never) }

/**
 * Builds a `T` without its undefined fields: in a status or a patch, an absent key and an undefined one differ.
 * `T` comes from where the result goes, never from the argument, so a misspelt field fails the type check. A spread does not.
 */
export function omitUndefined<T = never>(fields: NoInfer<WithUndefined<T>>): T {
  const defined: Record<string, unknown> = {}
  for (const key in fields) {
    const value = fields[key]
    if (value !== undefined) defined[key] = value
  }
  return defined as T
}
