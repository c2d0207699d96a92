/** The rules of `.helmignore`, as Helm 3 and 4 apply them. They differ from Git's: there is no `**`, and `!` ignores all that it does not match. */
import { posix } from 'node:path'

/** `path` is relative to the chart, with forward slashes. */
type IsIgnored = (path: string, isDirectory: boolean) => boolean

const DEFAULT_RULE = 'templates/.?*'

/** @throws if Helm would refuse a rule */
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

/** The syntax of Go's `filepath.Match`. */
function toRegExp(glob: string): RegExp {
  const source = glob.replace(/\[(\^?)((?:\\.|[^\]\\])+)\]|\\?./gsu, (part, negated = '', set?: string) => {
    if (set !== undefined)
      return `[${negated}${set.replace(/\\(.)|[^-]/gsu, (one, escaped) => literal(escaped ?? one))}]`
    if (part === '*') return '[^/]*'
    return part === '?' ? '[^/]' : literal(part.replace(/^\\(?=.)/su, ''))
  })
  return new RegExp(`^${source}$`, 'u')
}
