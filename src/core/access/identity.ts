/** Builds a requester's identity from its claims, using the policy's template. */

const PLACEHOLDER = /\{([^{}]+)\}/g

/** Replaces `{claim}` and `{claim.part}`. A claim that is missing, or is not a single value, becomes `_missing_<claim>_`. */
export function renderIdentity(template: string, claims: Readonly<Record<string, unknown>>): string {
  return template.replace(PLACEHOLDER, (_placeholder, path: string) => {
    const value = valueAt(claims, path)
    return isSingle(value) ? String(value) : `_missing_${path}_`
  })
}

/** Whether every claim that the template names is there. */
export const isIdentityWhole = (template: string, claims: Readonly<Record<string, unknown>>): boolean =>
  [...template.matchAll(PLACEHOLDER)].every(([, path = '']) => isSingle(valueAt(claims, path)))

/** A claim name may itself contain dots, so the whole path is tried first. */
function valueAt(claims: Readonly<Record<string, unknown>>, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path]
  let value: unknown = claims
  for (const part of path.split('.')) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, part)) return undefined
    value = (value as Record<string, unknown>)[part]
  }
  return value
}

export const isSingle = (value: unknown): value is string | number | boolean =>
  typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
