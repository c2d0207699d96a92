/** The schemas name every published backend and provider; an operator runs some of them (`src/operator/catalog.ts`). */
export type AdapterKind = 'backend' | 'provider'

/** Backends that will not be implemented, and what to use instead. */
export const BACKEND_ALTERNATIVES: ReadonlyMap<string, string> = new Map([
  ['k0s', 'For k0s, use backend capi with the Cluster API provider k0smotron'],
  ['vcluster', 'For virtual clusters, use backend vkobe, or backend capi with the Cluster API provider of vcluster'],
])

/** @param type undefined where the text is written before the type is known, as in an admission rule */
export function unavailableMessage(kind: AdapterKind, type: string | undefined, available: readonly string[]): string {
  const subject = type === undefined ? `this ${kind}` : `${kind} ${type}`
  const alternative = kind === 'backend' ? BACKEND_ALTERNATIVES.get(type ?? '') : undefined
  const message = `the operator cannot run ${subject}; it can run: ${available.join(', ') || 'none'}`
  return alternative === undefined ? message : `${message}. ${alternative}`
}
