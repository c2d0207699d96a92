/** Quotes a word for the shell if necessary. */
export function shellQuoted(word: string): string {
  return /^[\w./@:+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

/** Quotes a word only if a user would have to. A placeholder such as `{node}` stays as it is. */
export const asTyped = (word: string): string => (/^([\w./@:+=,-]|\{[\w-]+\})+$/.test(word) ? word : shellQuoted(word))
