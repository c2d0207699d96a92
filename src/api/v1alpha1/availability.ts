/** The schemas name every published backend and provider; an operator runs some of them (`src/operator/catalog.ts`). */
export type AdapterKind = 'backend' | 'provider'

/** @param type undefined where the text is written before the type is known, as in an admission rule */
export function unavailableMessage(kind: AdapterKind, type: string | undefined, available: readonly string[]): string {
  const subject = type === undefined ? `this ${kind}` : `${kind} ${type}`
  return `the operator cannot run ${subject}; it can run: ${available.join(', ') || 'none'}`
}
