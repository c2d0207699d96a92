/** The pool of `--pool-file` and `--strict`, which takes the place of the default pool. */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { API_VERSION, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { isRecord } from '../../base/is-record.ts'
import { parseYaml, readUserFile } from '../../client/user-file.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { UserError } from '../user-error.ts'
import { FIRST_POOL } from './seed.ts'
import { EMBEDDED_VERSION, type PoolChoice } from './up-options.ts'

type Fields = Readonly<Record<string, unknown>>
const fields = (value: unknown): Fields => (isRecord(value) ? value : {})

interface Placement {
  readonly namespace: string
  readonly storage: 'sqlite' | 'memory'
  /** Replaces the file's size and scaling. */
  readonly sizing?: Fields
}

export interface ChosenPool {
  readonly name: string
  /** Creates or updates the pool. */
  apply(client: KubeClient): Promise<void>
}

export async function readChosenPool(
  { poolFile, strict }: PoolChoice,
  { namespace, storage, sizing }: Placement,
): Promise<ChosenPool> {
  const given = poolFile === undefined ? { spec: { size: 2 } } : await readPool(poolFile)
  const { scaling, ...spec } = fields(given['spec'])
  const backend = fields(spec['backend'])
  const embedded = { storage, ...fields(backend['embedded']), ...(strict && { strict }) }
  const name = String(fields(fields(given)['metadata'])['name'] ?? FIRST_POOL)
  const body = {
    apiVersion: API_VERSION,
    kind: CLUSTER_POOLS.kind,
    metadata: { name, namespace },
    spec: {
      ...spec,
      ...(sizing ?? { scaling }),
      backend: { ...backend, type: 'embedded', embedded },
      cluster: { version: EMBEDDED_VERSION, ...fields(spec['cluster']) },
    },
  }
  async function apply(client: KubeClient): Promise<void> {
    try {
      await client.patch<ClusterPool>(CLUSTER_POOLS, body.metadata, { type: 'apply', body }, { force: true })
    } catch (cause) {
      // Server-side apply answers an unknown field with a 500.
      if (poolFile === undefined || !isKubeError(cause, 'Invalid', 'BadRequest', 'ServerError')) throw cause
      const fix = 'correct the file; `kobe explain clusterpool.spec` lists the fields'
      throw new UserError(`${poolFile} is not a valid pool`, { why: cause.message, fix, cause })
    }
  }
  return { name, apply }
}

async function readPool(path: string): Promise<Fields> {
  const { value, mistake } = await parseYaml(readUserFile(path, { flag: '--pool-file' }))
  if (value['kind'] !== CLUSTER_POOLS.kind) throw mistake(['kind'], `must be ${CLUSTER_POOLS.kind}`)
  const { type = 'embedded' } = fields(fields(value['spec'])['backend'])
  if (type !== 'embedded')
    throw mistake(['spec', 'backend', 'type'], 'must be embedded', 'other backends need a Kobe that runs in a cluster')
  return value
}
