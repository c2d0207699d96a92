/** Finds features that a pool requests and its backend does not support. Such a pool is Stalled, never silently Ready without them. */
import { unavailableMessage } from '../../api/v1alpha1/availability.ts'
import type { PoolObserved } from './observed.ts'

export interface Unsupported {
  /** The path of the field that requests the feature. */
  readonly path: string
  readonly what: string
  /** The backends that the operator has. Set only if the backend itself is missing. */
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
  // Nothing may ever be created: this operator does not have the backend.
  if (capabilities.maxConcurrentCreates <= 0)
    return [{ path: BACKEND_TYPE_PATH, what: 'clusters', alternatives: capabilities.availableBackends ?? [] }]
  const gates = spec.readinessGates.flatMap(({ type }, position) =>
    capabilities.gates.has(type) ? [] : { path: `spec.readinessGates[${position}]`, what: `the gate ${type}` },
  )
  // The files of a bootstrap are applied to the API of the member, which every backend has.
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
