/**
 * Turns a message, which is often a fragment, into a sentence with a capital and a full stop. The first word is
 * capitalized only if it is all lower-case letters and a space follows it, so a name such as `worker-5` keeps its case.
 */
export function sentence(text: string): string {
  const begun = text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase())
  return /[.?!]$|^$/.test(begun) ? begun : `${begun}.`
}
