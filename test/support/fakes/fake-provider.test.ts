import { systemClock } from '../../../src/kube/clock.ts'
import type { ClusterTarget, Provider } from '../../../src/providers/provider.ts'
import { ProviderError } from '../../../src/providers/provider.ts'
import { type ProviderHarness, providerContract } from '../../contract/provider-contract.ts'
import { scalingGroupContract, withScalingGroups } from '../../contract/scaling-group-contract.ts'
import { createFakeCloud, createFakeProvider, type FakeCloud } from './fake-provider.ts'

async function createHarness(): Promise<ProviderHarness> {
  const clouds = new Map<string, FakeCloud>()
  const of = ({ name }: ClusterTarget): FakeCloud => {
    const cloud = clouds.get(name) ?? createFakeCloud()
    clouds.set(name, cloud)
    return cloud
  }
  const times = { stopMs: 15, startMs: 15, createMs: 15 }
  /** Each fake provider has one cloud, but the suite uses one cluster per test. */
  const open = (): Provider =>
    new Proxy(createFakeProvider({ clock: systemClock, cloud: createFakeCloud() }), {
      get: (fake, method: keyof Provider) =>
        typeof fake[method] !== 'function'
          ? fake[method]
          : (cluster: ClusterTarget, ...rest: never[]) => {
              const provider = createFakeProvider({ clock: systemClock, cloud: of(cluster), times })
              return (provider[method] as (...args: unknown[]) => unknown)(cluster, ...rest)
            },
    })
  return {
    open,
    cluster: async (name) => ({ namespace: 'kobe-system', name, uid: name, config: { type: 'fake' } }),
    full: async (cluster, offering, isFull) => {
      if (isFull) of(cluster).noRoom.add(offering)
      else of(cluster).noRoom.delete(offering)
    },
    throttle: async (cluster, isThrottled) => {
      const error = new ProviderError('Throttled', 'too many requests', { retryAfterMs: 10 })
      of(cluster).failures.splice(0, Number.POSITIVE_INFINITY, ...(isThrottled ? [error] : []))
    },
    close: async () => clouds.clear(),
  }
}

providerContract('fake', createHarness)
scalingGroupContract('fake', async () => withScalingGroups(await createHarness()))
