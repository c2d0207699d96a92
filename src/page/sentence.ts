/** Kobe's messages are often parts of sentences. A first word that could be a name keeps its case. */
export function sentence(text: string): string {
  const begun = text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())
  return /[.?!]$|^$/.test(begun) ? begun : `${begun}.`
}
