/**
 * Implements the rules of `.helmignore` as Helm 3 and 4 apply them. They differ from Git's: `**` is not supported, and
 * a rule that starts with `!` ignores everything that it does not match.
 */
import { posix } from 'node:path'

/** Reports whether a file or folder is ignored. `path` is relative to the chart, with forward slashes. */
type IsIgnored = (path: string, isDirectory: boolean) => boolean

const DEFAULT_RULE = 'templates/.?*'

/**
 * Parses the text of a `.helmignore` file.
 * @throws if a rule contains `**`, which Helm refuses too
 */
export function parseHelmIgnore(text: string): IsIgnored {
  const lines = text.split('\n').map((line) => line.trim())
  const rules = [...lines.filter((line) => line !== '' && !line.startsWith('#')), DEFAULT_RULE].map(parseRule)
  return (path, isDirectory) => rules.some((ignores) => ignores(path, isDirectory))
}

function parseRule(line: string): IsIgnored {
  if (line.includes('**')) throw new Error(`its .helmignore has the rule ${line}, and Helm does not support **`)
  const [, negated, glob = '', onlyDirectories] = /^(!)?(.*?)(\/)?$/.exec(line) ?? []
  const pattern = toRegExp(glob.replace(/^\//, ''))
  return (path, isDirectory) => {
    const matches = (isDirectory || !onlyDirectories) && pattern.test(glob.includes('/') ? path : posix.basename(path))
    return negated ? !matches : matches
  }
}

const literal = (character: string): string => `\\u{${character.codePointAt(0)?.toString(16)}}`

/** Converts a pattern in the syntax of Go's `filepath.Match` to a regular expression. */
function toRegExp(glob: string): RegExp {
  const source = glob.replace(/\[(\^?)((?:\\.|[^\]\\])+)\]|\\?./gsu, (part, negated = '', set?: string) => {
    if (set !== undefined)
      return `[${negated}${set.replace(/\\(.)|[^-]/gsu, (one, escaped) => literal(escaped ?? one))}]`
    if (part === '*') return '[^/]*'
    return part === '?' ? '[^/]' : literal(part.replace(/^\\(?=.)/su, ''))
  })
  return new RegExp(`^${source}$`, 'u')
}
