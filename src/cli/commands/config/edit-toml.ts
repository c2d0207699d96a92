/** Rewrites a TOML file without losing its comments, which the parser drops. */
import { stringify } from 'smol-toml'

const STRING_OR_COMMENT = /"""(?:\\.|[^\\])*?"""|'''.*?'''|"(?:\\.|[^"\\\n])*"|'[^'\n]*'|#[^\r\n]*/gs

interface TomlLine {
  readonly code: string
  readonly comment: string | undefined
  /**
   * The line's TOML table and key, which identify the same line before and after the edit. It is empty for a blank line
   * or a comment line.
   */
  readonly place: string
}

function linesOf(text: string): readonly TomlLine[] {
  const codes = text.replace(STRING_OR_COMMENT, (token) => (token.startsWith('#') ? '' : token)).split(/\r?\n/)
  let table = ''
  return text.split(/\r?\n/).map((line, index) => {
    const code = codes[index] ?? ''
    const name = code.replace(/=.*|[\s"']/g, '')
    if (name.startsWith('[')) table = name
    return { code, comment: line.slice(code.length) || undefined, place: name === '' ? '' : `${table}${name}` }
  })
}

/**
 * Returns `value` as TOML, with the comments of the old text `before`. Each comment stays above or beside its key. If
 * the key is gone, the comment moves to the end.
 */
export function editToml(before: string, value: Record<string, unknown>): string {
  const lines = linesOf(stringify(value).trimEnd()).map((line) => ({ ...line, above: [] as string[] }))
  const homeless: string[] = []
  const pending: string[] = []
  for (const { place, comment } of linesOf(before)) {
    const home = lines.find((line) => place !== '' && line.place === place)
    if (home !== undefined) Object.assign(home, { comment, above: [...home.above, ...pending.splice(0)] })
    else if (comment !== undefined) pending.push(comment)
    if (place !== '') homeless.push(...pending.splice(0))
  }
  const body = lines.flatMap(({ above, code, comment }) => [...above, comment ? `${code} ${comment}` : code])
  return [...body, ...homeless, ...pending, ''].join(before.includes('\r\n') ? '\r\n' : '\n')
}
