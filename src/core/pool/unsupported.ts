/**
 * Finds features that a pool requests and its backend does not support. Such a pool becomes Stalled, so that it never
 * silently serves members without those features.
 */
import { unavailableMessage } from '../../api/v1alpha1/availability.ts'
import type { PoolObserved } from './observed.ts'

export interface Unsupported {
  /** The path of the field that requests the feature. */
  readonly path: string
  readonly what: string
  /** The backends that the operator has. It is set only if the operator lacks the pool's backend. */
  readonly alternatives?: readonly string[]
}

type PoolRequirements = Pick<PoolObserved, 'pool' | 'capabilities' | 'bootstrapJobs' | 'unsupportedSettings'>

const BACKEND_TYPE_PATH = 'spec.backend.type'

export function unsupportedParts({
  pool,
  capabilities,
  bootstrapJobs,
  unsupportedSettings = [],
}: PoolRequirements): Unsupported[] {
  const { spec } = pool
  // A limit of 0 means that this operator does not have the pool's backend.
  if (capabilities.maxConcurrentCreates <= 0)
    return [{ path: BACKEND_TYPE_PATH, what: 'clusters', alternatives: capabilities.availableBackends ?? [] }]
  const gates = spec.readinessGates.flatMap(({ type }, position) =>
    capabilities.gates.has(type) ? [] : { path: `spec.readinessGates[${position}]`, what: `the gate ${type}` },
  )
  // Only bootstraps that run a Job need the backend's support. A bootstrap's manifests are applied through the member's
  // API server, which every backend has.
  const withJob = spec.bootstraps.some(({ name }) => bootstrapJobs?.has(name) ?? true)
  const bootstraps =
    withJob && !capabilities.runsBootstrapJobs ? [{ path: 'spec.bootstraps', what: 'bootstrap jobs' }] : []
  const addons =
    spec.addons.length > 0 && capabilities.installsAddons === false ? [{ path: 'spec.addons', what: 'addons' }] : []
  return [...gates, ...bootstraps, ...addons, ...unsupportedSettings]
}

export function unsupportedMessage(backend: string, parts: readonly Unsupported[]): string {
  const alternatives = parts[0]?.alternatives
  if (alternatives !== undefined) {
    return `${unavailableMessage('backend', backend, alternatives)}. Nothing is created: change ${BACKEND_TYPE_PATH}`
  }
  const missing = parts.map(({ path, what }) => `${what} (${path})`).join(', ')
  return `backend ${backend} cannot provide ${missing}: change or remove it, or choose another backend`
}
