const PART = /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|([^\s'"\\])/gs
const WORD = new RegExp(`(?:${PART.source})+`, 'gs')

/**
 * Splits a line at whitespace, with the quotes and backslashes of a POSIX shell. It expands nothing. Returns undefined
 * if a quote is not closed or the line ends in a lone backslash.
 */
export function splitWords(line: string): string[] | undefined {
  if (line.replace(WORD, '').trim() !== '') return undefined
  const unquoted = ([, single, double, escaped, plain]: RegExpExecArray): string | undefined =>
    single ?? double?.replace(/\\(["\\$`])/g, '$1') ?? escaped ?? plain
  return wordsAsTyped(line).map((word) => [...word.matchAll(PART)].map(unquoted).join(''))
}

/** Returns the words of a line with their quotes and backslashes. */
export const wordsAsTyped = (line: string): string[] => line.match(WORD) ?? []
