/**
 * The provider for machines that exist only in a ConfigMap. It records requests there and `cloud.ts` executes them
 * asynchronously, so they survive an operator restart.
 */
import { CONFIG_MAPS, type ConfigMap } from '../../api/builtin/core.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import type { KubeClient, ObjectRef } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { type ClusterTarget, type Provider, ProviderError } from '../provider.ts'
import type { CloudChange, CloudState } from './cloud-state.ts'
import { stateOf, updateMachineMap } from './machine-map.ts'
import { type CloudFacts, createRecordProvider, type RecordStore } from './record-provider.ts'
import { scriptOf } from './script.ts'

interface SimulatedProviderOptions {
  /** The client of the API server that holds the ManagedClusters and the machines' ConfigMap. */
  readonly client: KubeClient
  readonly clock: Clock
}

const DEFAULT_NAME = 'machines'
const THROTTLED_MS = 1_000

export function createSimulatedProvider({ client, clock }: SimulatedProviderOptions): Provider {
  // Writes to one ConfigMap run one at a time, because concurrent writers would only make each other retry.
  const writes = createKeyedQueue()
  const answer = async (configMap: ConfigMap): Promise<CloudFacts> => {
    const { answerMs } = scriptOf(configMap)
    if (!Number.isFinite(answerMs)) return await Promise.withResolvers<never>().promise
    if (answerMs > 0) await clock.after(answerMs)
    return factsOf(configMap)
  }
  const store: RecordStore = {
    read: (cluster) =>
      asProviderErrors(cluster, async (ref) => await answer(answering(await client.get(CONFIG_MAPS, ref)))),
    update: (cluster, change) =>
      asProviderErrors(cluster, async (ref) => {
        const write = () =>
          updateMachineMap(client, ref, (present) =>
            admitted(answering(present), (state) => change(state, clock.now())),
          )
        return await answer(await writes.run(`${ref.namespace}/${ref.name}`, write))
      }),
  }
  return createRecordProvider('simulated', store)
}

function cloudConfigMap({ namespace, config }: ClusterTarget): ObjectRef {
  const simulated = config['simulated']
  const named = typeof simulated === 'object' && simulated !== null && 'configMap' in simulated
  return { namespace, name: named ? String(simulated.configMap) : DEFAULT_NAME }
}

/**
 * Returns the ConfigMap unchanged.
 * @throws ProviderError if its fault annotations make the cloud throttled or unavailable
 */
function answering(configMap: ConfigMap): ConfigMap {
  const { throttled, unavailable } = scriptOf(configMap)
  if (throttled) throw new ProviderError('Throttled', 'too many requests', { retryAfterMs: THROTTLED_MS })
  if (unavailable) throw new ProviderError('Transient', 'the simulated cloud does not answer')
  return configMap
}

/**
 * Returns the result of `change`, after checking it against the ConfigMap's fault annotations.
 * @throws ProviderError if an annotation refuses one of the changes
 */
function admitted(configMap: ConfigMap, change: (state: CloudState) => CloudChange): CloudChange {
  const script = scriptOf(configMap)
  if (!Number.isFinite(script.answerMs)) return {}
  const state = stateOf(configMap)
  const changes = change(state)
  for (const [name, to] of changes.records ?? []) {
    const refusal = to && script.refusal(name, state.records.get(name), to)
    if (refusal !== undefined) throw refusal
  }
  return changes
}

function factsOf(configMap: ConfigMap): CloudFacts {
  const script = scriptOf(configMap)
  const state = stateOf(configMap)
  const records = new Map([...state.records].filter(([name]) => !script.unlisted.has(name)))
  return { ...script, ...state, records, troubles: script }
}

async function asProviderErrors<T>(cluster: ClusterTarget, call: (ref: ObjectRef) => Promise<T>): Promise<T> {
  const ref = cloudConfigMap(cluster)
  try {
    return await call(ref)
  } catch (cause) {
    if (cause instanceof ProviderError) throw cause
    if (isKubeError(cause, 'NotFound')) {
      const message = `ConfigMap ${ref.namespace}/${ref.name}, which holds the machines of ${cluster.name}, does not exist`
      throw new ProviderError('Refused', message, { cause })
    }
    const code = isKubeError(cause, 'Conflict') ? 'Conflict' : 'Transient'
    throw new ProviderError(code, `the machines of ${cluster.name} cannot be read or written`, { cause })
  }
}
