/**
 * Stores which workloads were allowed to create Secrets or ConfigMaps, in annotations of their Namespace. Helm deletes
 * a hook and its role, so nothing else would show a restarted or copied cluster that the hook has run.
 */
import { NAMESPACES } from '../../../api/builtin/core.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import { sha256Hex } from '../../../base/sha256.ts'
import { isKubeError } from '../../../kube/errors.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { WRITER_ANNOTATION_PREFIX } from '../annotations.ts'
import type { SourceKind } from './obstacle.ts'

export interface Writer {
  /** The workload's kind, namespace and name, such as `Job shop/make-certificate`. */
  readonly workload: string
  readonly namespace: string
  readonly account: string
  readonly releases: readonly string[]
  readonly isHook: boolean
  /** The kinds that the pod was allowed to create in its namespace when it started. This is set only for a pod that runs to completion. */
  readonly created?: readonly SourceKind[]
}

/** The limit keeps Jobs with generated names from filling the 256 KiB that the annotations of an object may have. */
const MAX_PER_NAMESPACE = 200

const entriesOf = ({ metadata }: KubeObject): [string, string][] =>
  Object.entries(metadata.annotations ?? {}).filter(([key]) => key.startsWith(WRITER_ANNOTATION_PREFIX))

export async function storeWriter({ client, caches, log }: ManagerDeps, writer: Writer): Promise<void> {
  // The cache may not have a namespace yet that Helm has created just before its hook.
  const namespace =
    caches.namespaces.get(undefined, writer.namespace) ?? (await client.get(NAMESPACES, { name: writer.namespace }))
  const key = WRITER_ANNOTATION_PREFIX + sha256Hex(writer.workload).slice(0, 16)
  const text = JSON.stringify(writer)
  if (namespace === undefined || namespace.metadata.annotations?.[key] === text) return
  const dropped = entriesOf(namespace)
    .filter(([old]) => old !== key)
    .slice(MAX_PER_NAMESPACE - 1)
  const annotations = { ...Object.fromEntries(dropped.map(([old]) => [old, null])), [key]: text }
  const body = { metadata: { uid: namespace.metadata.uid, annotations } }
  try {
    caches.namespaces.record(await client.patch(NAMESPACES, namespace.metadata, { type: 'merge', body }))
  } catch (err) {
    if (!isKubeError(err) || err.code === 'Unreachable') throw err
    // A policy that refuses the annotation must not keep the pod from starting.
    log.warn({ err }, `cannot record that ${writer.workload} may have written objects`)
  }
}

export const pastWriters = ({ caches }: ManagerDeps): Writer[] =>
  caches.namespaces
    .list()
    .flatMap(entriesOf)
    .map(([, text]): unknown => parseJson(text))
    .filter(isWriter)

const isWriter = (value: unknown): value is Writer =>
  isRecord(value) &&
  ['workload', 'namespace', 'account'].every((field) => typeof value[field] === 'string') &&
  ['releases', 'created'].every((field) => Array.isArray(value[field]))
