/** Returns undefined if the text is not JSON. The parser's error is dropped because it quotes the text, which may be secret. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
