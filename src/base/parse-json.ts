/**
 * Parses JSON, and returns undefined if the text is invalid. The parser's error is dropped because it quotes the text,
 * which may be secret.
 */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
