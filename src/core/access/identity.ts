/** Builds a requester's identity from its claims, using the policy's template. */

const PLACEHOLDER = /\{([^{}]+)\}/g

/**
 * Replaces each `{claim}` or `{claim.part}` in the template with the claim's value. A claim that is missing, or is not
 * a single value, becomes `_missing_<claim>_`.
 */
export function renderIdentity(template: string, claims: Readonly<Record<string, unknown>>): string {
  return template.replace(PLACEHOLDER, (_placeholder, path: string) => {
    const value = valueAt(claims, path)
    return isSingle(value) ? String(value) : `_missing_${path}_`
  })
}

/** Returns the claims in the template that are missing or are not a single value. */
export const lackedByIdentity = (template: string, claims: Readonly<Record<string, unknown>>): string[] =>
  [...template.matchAll(PLACEHOLDER)].flatMap(([, path = '']) => (isSingle(valueAt(claims, path)) ? [] : path))

export const isIdentityWhole = (template: string, claims: Readonly<Record<string, unknown>>): boolean =>
  lackedByIdentity(template, claims).length === 0

/**
 * Returns the value at a dotted path in nested claims. A claim's name may itself contain dots, as in
 * `kubernetes.io.namespace`, so the longest name is tried first.
 */
export function valueAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined
  const own = (name: string): unknown => (Object.hasOwn(claims, name) ? Reflect.get(claims, name) : undefined)
  let value = own(path)
  for (let dot = path.lastIndexOf('.'); value === undefined && dot > 0; dot = path.lastIndexOf('.', dot - 1))
    value = valueAt(own(path.slice(0, dot)), path.slice(dot + 1))
  return value
}

export const isSingle = (value: unknown): value is string | number | boolean =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
