/** Escapes field names for CEL expressions, as CRD validation rules require. For example, the field `a.b` is written `self.a__dot__b`. */

/** Reserved words of CEL, which must be escaped as field names. */
const RESERVED: ReadonlySet<string> = new Set(
  (
    'true false null in as break const continue else for function if import let loop package namespace return var ' +
    'void while'
  ).split(' '),
)

const ESCAPES: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
}

/** Returns the escaped name, or undefined if expressions cannot refer to the field. */
export function escapeFieldName(name: string): string | undefined {
  if (RESERVED.has(name)) return `__${name}__`
  if (!/^[A-Za-z_./-][A-Za-z0-9_./-]*$/.test(name)) return undefined
  if (!/__|[./-]/.test(name)) return name
  return name.replace(/__|[./-]/g, (part) => ESCAPES[part] ?? part)
}
