/** Syncs the guest's pods, and the ConfigMaps and Secrets that they refer to. */
import { CONFIG_MAPS, NAMESPACES, SECRETS, SERVICES } from '../../../api/builtin/core.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { Pair } from '../../../core/sync/plan.ts'
import { planPod, type Referred } from '../../../core/sync/plan-pod.ts'
import { planReference, type Reference } from '../../../core/sync/plan-reference.ts'
import { referencesOf } from '../../../core/sync/pod-model.ts'
import { tokenSecretName } from '../../../core/sync/tokens.ts'
import { enqueueOnChange } from '../../../kube/controller/sources.ts'
import { keyOf, objectKey } from '../../../kube/object-key.ts'
import type { Frame } from './frame.ts'
import { cachedPair, guestKeys, type PairSpec } from './pair-controller.ts'

type Kind = keyof ReturnType<typeof referencesOf>

const keysOf = (kind: Kind, pod: Pod): string[] =>
  referencesOf(pod)[kind].map((name) => keyOf(pod.metadata.namespace, name))

export function podSync(frame: Frame): PairSpec<Pod> {
  const { guest, host, settings, place, clock } = frame
  const pods = guest.cache(PODS)
  const services = guest.cache(SERVICES)
  const namespaces = guest.cache(NAMESPACES)
  const secrets = host.cache(SECRETS)
  pods.addIndex('claims', (pod) => keysOf('claims', pod))
  services.addIndex('namespace', ({ metadata }) => [metadata.namespace ?? ''])
  const usersOf = (claim: string): string[] => pods.byIndex('claims', claim).map(objectKey)

  function referred(pod: Pod): Referred {
    const { namespace = '' } = pod.metadata
    const names = referencesOf(pod)
    const pairs = <T extends KubeObject>(type: ResourceType<T>, kind: Kind): Map<string, Pair<T>> =>
      new Map(names[kind].map((name) => [name, cachedPair(frame, type, { namespace, name })]))
    return {
      configMaps: pairs(CONFIG_MAPS, 'configMaps'),
      secrets: pairs(SECRETS, 'secrets'),
      claims: pairs(VOLUME_CLAIMS, 'claims'),
      services: services.byIndex('namespace', namespace),
      namespaces: () => namespaces.list(),
    }
  }

  return {
    type: PODS,
    plan(pair, { namespace = '', name }) {
      const tokenSecret = secrets.get(place.namespace, tokenSecretName(namespace, name))
      return planPod({ ...pair, settings, place, tokenSecret, referred }, clock.now())
    },
    sources: (controller) => [
      enqueueOnChange(secrets, controller, guestKeys),
      enqueueOnChange(guest.cache(VOLUME_CLAIMS), controller, (claim) => usersOf(objectKey(claim))),
      enqueueOnChange(host.cache(VOLUME_CLAIMS), controller, (claim) => guestKeys(claim).flatMap(usersOf)),
    ],
  }
}

export function referenceSync(frame: Frame, kind: 'configMaps' | 'secrets'): PairSpec<Reference> {
  const type: ResourceType<Reference> = kind === 'secrets' ? SECRETS : CONFIG_MAPS
  const pods = frame.guest.cache(PODS)
  pods.addIndex(kind, (pod) => keysOf(kind, pod))
  return {
    type,
    plan({ guest, host }, { namespace, name }) {
      const isUsed = pods.byIndex(kind, keyOf(namespace, name)).length > 0
      return { actions: planReference(type, { guest: isUsed ? guest : undefined, host }, frame.place) }
    },
    // A new pod's own reconcile copies its ConfigMaps and Secrets. After that, only an ephemeral container can add a
    // reference, and only the pod's deletion can remove one.
    sources: (controller) => [
      pods.on(({ type: change, object }) => {
        if (change !== 'DELETED' && object.spec.ephemeralContainers === undefined) return
        for (const key of keysOf(kind, object)) controller.enqueue(key)
      }),
    ],
  }
}
