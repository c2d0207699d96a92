const isDigit = (text: string, at: number): boolean => text.charCodeAt(at) >= 48 && text.charCodeAt(at) <= 57

function endOfNumber(text: string, from: number): number {
  let end = from
  while (isDigit(text, end)) end += 1
  return end
}

/**
 * Compares texts so that a shorter number comes first, as in `node2` and `node10`. It allocates nothing and ignores the
 * locale, because each reconcile sorts thousands of names, and every machine must find the same order.
 */
export function compareNaturally(a: string, b: string): number {
  if (a === b) return 0
  let at = 0
  while (a.charCodeAt(at) === b.charCodeAt(at)) at += 1
  const isInNumber = isDigit(a, at - 1) || (isDigit(a, at) && isDigit(b, at))
  return (isInNumber && endOfNumber(a, at) - endOfNumber(b, at)) || (a < b ? -1 : 1)
}
