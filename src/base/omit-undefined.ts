/** `T`, except that its optional fields may also be set to undefined explicitly. */
type WithUndefined<T> = { [K in keyof T]: T[K] | (Record<never, never> extends Pick<T, K> ? undefined : never) }

/**
 * Returns the object without its undefined fields, because an absent key and an undefined one are not the same in a
 * status or a patch. `T` is inferred from where the result is used, never from the argument, so a misspelt field fails
 * the type check. A field that is added with a spread is not checked like that.
 */
export function omitUndefined<T = never>(fields: NoInfer<WithUndefined<T>>): T {
  const defined: Record<string, unknown> = {}
  for (const key in fields) {
    const value = fields[key]
    if (value !== undefined) defined[key] = value
  }
  return defined as T
}
