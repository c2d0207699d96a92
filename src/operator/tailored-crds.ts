/** Builds the CRDs that the operator installs: the published ones, narrowed to the backends and providers that it can run. */
import type { CustomResourceDefinition } from '../api/builtin/extensions.ts'
import type { Draft } from '../api/resource.ts'
import { type AdapterKind, BACKEND_ALTERNATIVES, unavailableMessage } from '../api/v1alpha1/availability.ts'
import { customResourceDefinitions } from '../api/v1alpha1/crds.ts'
import { EMBEDDED_VERSION, VERSION_PATTERN } from '../backends/embedded/git-version.ts'
import { isRecord } from '../base/is-record.ts'
import type { HostFeatures } from './host-features.ts'

type Schema = Record<string, unknown>

/**
 * Rejects a malformed Kubernetes version in an embedded pool. A pool that is already stored with such a version stays
 * writable, and reports the version as unsupported.
 */
const EMBEDDED_VERSION_RULE = {
  rule: `self.backend.type != 'embedded' || self.cluster.version.matches('${VERSION_PATTERN}') || (oldSelf.hasValue() && oldSelf.value().cluster.version == self.cluster.version)`,
  optionalOldSelf: true,
  fieldPath: '.cluster.version',
  message: `must be a Kubernetes version such as ${EMBEDDED_VERSION}. Without controlPlane: upstream, embedded members only report it: they always serve the API of ${EMBEDDED_VERSION}`,
}

const capiSnapshot = (spec: string): string =>
  `(${spec}.backend.type == 'capi' && has(${spec}.snapshot) && ${spec}.snapshot.enabled)`

/**
 * Rejects snapshots in a capi pool. A pool that is already stored with them stays writable, builds its members without
 * a snapshot and reports that.
 */
const CAPI_SNAPSHOT_RULE = {
  rule: `!${capiSnapshot('self')} || (oldSelf.hasValue() && ${capiSnapshot('oldSelf.value()')})`,
  optionalOldSelf: true,
  fieldPath: '.snapshot.enabled',
  message:
    "backend capi has no snapshots, because Kobe cannot tell a cluster's content from what its provider made for that one cluster. Set it to false, or use backend k3s, vkobe or embedded",
}

/**
 * Returns the CRDs with the defaults and validation rules that fit this operator and its host.
 * @param available the backend and provider types that the operator can run; the first backend is the default
 */
export function tailoredCrds(
  available: Readonly<Record<AdapterKind, readonly string[]>>,
  host: Pick<HostFeatures, 'optionalOldSelf'>,
): Draft<CustomResourceDefinition>[] {
  const definitions = customResourceDefinitions()
  const pool = specOf(definitions, 'ClusterPool')
  const backend = property(pool, 'backend')
  const [preferred] = available.backend
  if (preferred !== undefined) {
    backend['default'] = { type: preferred }
    property(backend, 'type')['default'] = preferred
  }
  if (preferred === 'embedded') property(pool, 'cluster')['default'] = { version: EMBEDDED_VERSION }
  if (host.optionalOldSelf) {
    pool['x-kubernetes-validations'] = [EMBEDDED_VERSION_RULE, CAPI_SNAPSHOT_RULE]
    admitOnly(backend, 'backend', available.backend)
    admitOnly(property(specOf(definitions, 'ManagedCluster'), 'provider'), 'provider', available.provider)
  }
  return definitions
}

/**
 * Adds validation rules that admit only these backend or provider types. An object that is already stored with another
 * type stays writable, because its finalizer could not be removed otherwise.
 */
function admitOnly(block: Schema, kind: AdapterKind, types: readonly string[]): void {
  const rule = (condition: string, type?: string) => ({
    rule: `${condition} || (oldSelf.hasValue() && oldSelf.value() == self)`,
    optionalOldSelf: true,
    message: unavailableMessage(kind, type, types),
  })
  // Backends for which Kobe suggests an alternative pass the general rule, and are rejected by a rule with a more specific message.
  const explained = kind === 'backend' ? [...BACKEND_ALTERNATIVES.keys()] : []
  property(block, 'type')['x-kubernetes-validations'] = [
    rule(`self in ${JSON.stringify([...types, ...explained])}`),
    ...explained.map((type) => rule(`self != '${type}'`, type)),
  ]
}

/**
 * Sets the default namespace of k3s members in the CRD. Defaults also apply on read, so a pool that was stored without
 * a namespace replaces its members once.
 */
export function defaultMemberNamespace(definitions: readonly Draft<CustomResourceDefinition>[], name: string): void {
  const k3s = property(property(specOf(definitions, 'ClusterPool'), 'backend'), 'k3s')
  k3s['default'] = {}
  property(k3s, 'namespace')['default'] = name
}

function specOf(definitions: readonly Draft<CustomResourceDefinition>[], kind: string): Schema {
  const definition = definitions.find(({ spec }) => spec.names.kind === kind)
  return property(definition?.spec.versions[0]?.schema?.openAPIV3Schema, 'spec')
}

function property(schema: Schema | undefined, name: string): Schema {
  const properties = schema?.['properties']
  const child = isRecord(properties) ? properties[name] : undefined
  if (!isRecord(child)) throw new Error(`the schema has no property ${name}`)
  return child
}
