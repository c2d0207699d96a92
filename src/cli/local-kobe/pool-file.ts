/** Reads the file of `--pool-file`: one ClusterPool, which is used instead of the default pool, and any BootstrapConfigs that it needs. */

import { DEFAULT_KUBERNETES } from '../../api/kubernetes-versions.ts'
import { memberMessageKind } from '../../api/member-messages.ts'
import type { DraftObject, KubeObject } from '../../api/resource.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { API_VERSION, BOOTSTRAP_CONFIGS, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { EMBEDDED_VERSION } from '../../backends/embedded/git-version.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { KobeError } from '../../client/errors.ts'
import { type FieldPath, mappingAt, type ParsedFile, readUserFile } from '../../client/user-file.ts'
import { whyTemplateUnknown } from '../../core/lease/current-template.ts'
import { stallOf } from '../../core/pool/revisions/history.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { UserError } from '../user-error.ts'
import { fieldPathOf, readManifests, validateManifest } from './manifest-file.ts'
import { chosenFields, firstPoolName, type PoolChoice } from './seed.ts'

type Fields = Readonly<Record<string, unknown>>

interface Placement extends PoolChoice {
  readonly namespace: string
  readonly storage: 'sqlite' | 'memory'
  /** The sizing fields of the pool's spec. If given, they replace the `size`, `scaling` and `schedule` of the file. */
  readonly sizing?: Fields
}

export interface PoolFile {
  readonly name: string
  /**
   * Creates or updates the file's objects, and returns the pool. All of them are validated first, so nothing is stored
   * if one is invalid.
   */
  apply(client: KubeClient): Promise<ClusterPool>
  /** Returns an error if the pool names a BootstrapConfig that is neither in the file nor among the host's `stored` ones. */
  missingBootstrap(pool: ClusterPool, stored: readonly KubeObject[]): KobeError | undefined
  /** Returns an error if the pool's status shows that the operator cannot create a member from this file. */
  mistakeIn(pool: ClusterPool): UserError | undefined
}

export async function readPoolFile(path: string, placement: Placement): Promise<PoolFile> {
  const documents = await readManifests(readUserFile(path, { flag: '--pool-file' }))
  const source = onlyPool(documents)
  const head = objectOf(source, placement, firstPoolName(placement))
  const annotations = { [Annotation.selfContained]: 'true', ...mappingAt(source, ['metadata', 'annotations']) }
  const pool = { ...head, metadata: { ...head.metadata, annotations }, spec: specOf(source, placement) }
  const bootstraps = documents.filter((one) => one !== source).map((one) => [objectOf(one, placement), one] as const)
  return {
    name: refOf(pool).name,
    async apply(client) {
      await validateManifest(client, CLUSTER_POOLS, pool, source)
      for (const [object, document] of bootstraps) await validateManifest(client, BOOTSTRAP_CONFIGS, object, document)
      for (const [body] of bootstraps)
        await client.patch(BOOTSTRAP_CONFIGS, refOf(body), { type: 'apply', body }, { force: true })
      return await client.patch(CLUSTER_POOLS, refOf(pool), { type: 'apply', body: pool }, { force: true })
    },
    missingBootstrap({ spec }, stored) {
      const known = [...bootstraps.map(([object]) => object), ...stored].map(({ metadata }) => metadata.name)
      const index = spec.bootstraps.findIndex(({ name }) => !known.includes(name))
      if (index < 0) return undefined
      const problem = `names the BootstrapConfig ${spec.bootstraps[index]?.name}, which does not exist`
      return source.mistake(['spec', 'bootstraps', index], problem, 'add it to the file, after a line with ---')
    },
    mistakeIn(stored) {
      const why = failureOf(stored)
      if (why === undefined) return undefined
      // These failures are not blamed on the file, because the download mirror, a disk or the container engine may be at
      // fault. Their messages carry their own advice.
      const kind = memberMessageKind(why)
      if (kind !== undefined && kind !== 'SlowStart') return new UserError('the cluster did not start', { why })
      const { message } = source.mistake(fieldNamedIn(why, stored), 'does not work')
      return new UserError(message, { why, fix: 'correct the file, and run the command again' })
    },
  }
}

function onlyPool(documents: readonly ParsedFile[]): ParsedFile {
  const [pool = documents[0] as ParsedFile, second] = documents.filter(
    ({ value }) => value['kind'] !== BOOTSTRAP_CONFIGS.kind,
  )
  const fix = 'a pool file holds one ClusterPool and its BootstrapConfigs; put other objects into an addon'
  if (pool.value['kind'] !== CLUSTER_POOLS.kind) throw pool.mistake(['kind'], `must be ${CLUSTER_POOLS.kind}`, fix)
  if (second !== undefined) throw second.mistake(['kind'], `must be ${BOOTSTRAP_CONFIGS.kind}`, fix)
  return pool
}

/**
 * Converts a document of the file into an object to store. Unknown fields are kept, so that the server refuses them.
 * Fields that the server sets are dropped, so that the output of `kubectl get` can be used.
 */
function objectOf(source: ParsedFile, { namespace }: Placement, name?: string): DraftObject {
  const { apiVersion = API_VERSION, status, ...object } = source.value
  if (apiVersion !== API_VERSION) throw source.mistake(['apiVersion'], `must be ${API_VERSION}`)
  const { uid, resourceVersion, generation, creationTimestamp, managedFields, ...metadata } = mappingAt(source, [
    'metadata',
  ])
  return { ...object, apiVersion: API_VERSION, metadata: { ...(name && { name }), ...metadata, namespace } }
}

function specOf(source: ParsedFile, { storage, checks = {}, sizing, ...choice }: Placement): Fields {
  const { scaling, schedule, ...spec } = mappingAt(source, ['spec'])
  const { type = 'embedded', ...backend } = mappingAt(source, ['spec', 'backend'])
  if (type !== 'embedded')
    throw source.mistake(
      ['spec', 'backend', 'type'],
      'must be embedded',
      'other backends need a Kobe that runs in a cluster',
    )
  const written = mappingAt(source, ['spec', 'backend', 'embedded'])
  // The lists of `--assume-present` and `--assume-ready` are appended to those of the file, and do not replace them.
  const flags = Object.entries(checks).map(([name, value]) => [
    name,
    Array.isArray(value) ? [written[name] ?? [], value].flat() : value,
  ])
  const embedded = withStrictness(
    { storage, ...written, ...Object.fromEntries(flags), ...chosenFields(choice) },
    choice,
  )
  return {
    ...spec,
    ...(sizing ?? { scaling, schedule }),
    backend: { ...backend, type, embedded },
    cluster: {
      version: embedded['controlPlane'] === 'upstream' ? DEFAULT_KUBERNETES : EMBEDDED_VERSION,
      ...mappingAt(source, ['spec', 'cluster']),
      ...(choice.kubernetes && { version: choice.kubernetes }),
    },
  }
}

/** Applies `--no-strict` and the default of a job's Kobe. `strict: false` is never added, because that would roll a stored pool. */
function withStrictness(embedded: Fields, { strict, strictByDefault }: PoolChoice): Fields {
  if (strict === false) return embedded['strict'] ? omitUndefined({ ...embedded, strict: undefined }) : embedded
  return strictByDefault && embedded['workloads'] !== 'containers' ? { strict: true, ...embedded } : embedded
}

/**
 * Returns why the pool cannot create a member from its current spec, if its status says so. A single failed creation
 * counts, although the pool would retry, because nobody is going to correct the file in the meantime.
 */
function failureOf(pool: ClusterPool): string | undefined {
  const { metadata, status } = pool
  if (status === undefined || status.observedGeneration !== metadata.generation) return undefined
  const stalled = stallOf(pool)
  // A pool whose addons do not start still has members to lease, and a stuck removal is no mistake in the file.
  if (stalled && stalled.reason !== Reason.TemplateFailed && stalled.reason !== Reason.RecyclingStuck)
    return stalled.message
  // An unknown template counts as a failure only if an addon, such as an unreadable chart, is the cause. A missing
  // BootstrapConfig may simply not have reached the operator's cache yet.
  const unreadable = whyTemplateUnknown(pool)
  if (unreadable !== undefined && fieldNamedIn(unreadable, pool)[1] === 'addons') return unreadable
  return status.failures.findLast(
    ({ reason, specHash }) => reason === Reason.CreateFailed && specHash === status.currentSpecHash,
  )?.message
}

/**
 * Returns the path of the field, addon or bootstrap that an error message names, or else `spec`. It is only used to
 * choose which line of the file to show.
 */
function fieldNamedIn(message: string, { spec }: ClusterPool): FieldPath {
  const words = message.split(/[\s:;,"]+/)
  const parts = (['addons', 'bootstraps'] as const).flatMap((list) =>
    spec[list].map(({ name }, index) => ({ label: `${list.slice(0, -1)} ${name}`, path: ['spec', list, index] })),
  )
  const paths = words.map((word, at) =>
    word.startsWith('spec.')
      ? fieldPathOf(word)
      : parts.find(({ label }) => label === `${word} ${words[at + 1]}`)?.path,
  )
  return paths.find(Boolean) ?? ['spec']
}
