/**
 * Turns a message, which is often a fragment, into a sentence with a capital and a full stop. A first word that could
 * be a name, such as `worker-5`, keeps its case.
 */
export function sentence(text: string): string {
  const begun = text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())
  return /[.?!]$|^$/.test(begun) ? begun : `${begun}.`
}
