/**
 * Builds the error message for a backend or provider that the schemas accept but the operator cannot run.
 * `src/operator/catalog.ts` decides which ones an operator can run.
 */
export type AdapterKind = 'backend' | 'provider'

/** The backends that will not be implemented, each with advice on what to use instead. */
export const BACKEND_ALTERNATIVES: ReadonlyMap<string, string> = new Map([
  ['k0s', 'For k0s, use backend capi with the Cluster API provider k0smotron'],
  ['vcluster', 'For virtual clusters, use backend vkobe, or backend capi with the Cluster API provider of vcluster'],
])

/**
 * Returns the message that says that the operator cannot run a backend or provider, and lists those that it can run.
 * `type` is undefined if the message is written before the type is known, as in an admission rule.
 */
export function unavailableMessage(kind: AdapterKind, type: string | undefined, available: readonly string[]): string {
  const subject = type === undefined ? `this ${kind}` : `${kind} ${type}`
  const alternative = kind === 'backend' ? BACKEND_ALTERNATIVES.get(type ?? '') : undefined
  const message = `the operator cannot run ${subject}; it can run: ${available.join(', ') || 'none'}`
  return alternative === undefined ? message : `${message}. ${alternative}`
}
