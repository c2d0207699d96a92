/** The state of a guest and its host: one pod with a ConfigMap, a token and perhaps a claim. */
import type { Pod } from '../../../src/api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../src/api/builtin/storage.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { canonicalJson } from '../../../src/base/canonical-json.ts'
import { hostName } from '../../../src/core/sync/names.ts'
import { tokenSecretName } from '../../../src/core/sync/tokens.ts'
import type { DeleteOptions } from '../../../src/kube/client/client.ts'

/** A place is `side/plural/name`. */
export type Objects = Readonly<Record<string, KubeObject>>

export type Write = { readonly at: string } & (
  | { readonly verb: 'create' | 'replace' | 'patch'; readonly body: { readonly metadata: object } }
  | { readonly verb: 'delete'; readonly options: DeleteOptions }
  | { readonly verb: 'bind'; readonly uid: string; readonly node: string }
)

export type Disturbance =
  | 'crash'
  | 'lostAnswer'
  | 'lateWrite'
  | 'lag'
  | 'emptyStore'
  | 'delete'
  | 'forceDelete'
  | 'recreate'
  | 'edit'
  | 'evict'
  | 'lose'
  | 'finish'
  | 'deleteClaim'
  | 'recreateClaim'
  | 'loseClaim'

export interface Config {
  readonly name: string
  /** How often each disturbance may happen. */
  readonly budget: Readonly<Partial<Record<Disturbance, number>>>
  /** `job`: a finalizer holds the pod until its phase is final. `claim`: the pod has a claim in place of the other volumes. */
  readonly pod?: 'job' | 'claim'
}

export interface World {
  readonly objects: Objects
  /** The one cache whose watch lags, as `side/plural`, and what it shows. */
  readonly lag?: { readonly cache: string; readonly shown: Objects } | undefined
  /** A write that is still on its way, from a request that timed out or from a syncer that has been replaced. */
  readonly late?: Write | undefined
  readonly budget: Config['budget']
  /** The source of UIDs and versions. */
  readonly counter: number
  /** What the step that led here has violated. */
  readonly violations: readonly string[]
}

export const STORE_UID = 'store'

export const AT = {
  store: 'guest/namespaces/kube-system',
  guestPod: 'guest/pods/web',
  hostPod: `host/pods/${hostName('default', 'web')}`,
  guestMap: 'guest/configmaps/settings',
  hostMap: `host/configmaps/${hostName('default', 'settings')}`,
  token: `host/secrets/${tokenSecretName('default', 'web')}`,
  guestClaim: 'guest/persistentvolumeclaims/data',
  hostClaim: `host/persistentvolumeclaims/${hostName('default', 'data')}`,
} as const

export const viewOf = ({ objects }: Pick<World, 'objects'>) => ({
  guestPod: objects[AT.guestPod] as Pod | undefined,
  hostPod: objects[AT.hostPod] as Pod | undefined,
  guestClaim: objects[AT.guestClaim] as PersistentVolumeClaim | undefined,
  hostClaim: objects[AT.hostClaim] as PersistentVolumeClaim | undefined,
  isStoreLost: objects[AT.store]?.metadata.uid !== STORE_UID,
})

export const within = (objects: Objects, prefix: string): Objects =>
  Object.fromEntries(Object.entries(objects).filter(([at]) => at.startsWith(`${prefix}/`)))

/** Stores the object with a new version, or removes it. */
export function put(world: World, at: string, object: KubeObject | undefined): World {
  const { [at]: _, ...others } = world.objects
  if (object === undefined) return { ...world, objects: others }
  const stored = { ...object, metadata: { ...object.metadata, resourceVersion: `#${world.counter}#` } }
  return { ...world, objects: { ...others, [at]: stored }, counter: world.counter + 1 }
}

const texts = new WeakMap<object, string>()

function textOf(object: object): string {
  if (!texts.has(object)) texts.set(object, canonicalJson(object))
  return texts.get(object) ?? ''
}

/** UIDs and versions are numbered in the order of their appearance, so only their equality remains. */
export function encode({ objects, lag, late, budget }: World): string {
  const listed = (some: Objects) =>
    Object.keys(some)
      .sort()
      .map((at) => textOf(some[at]!))
  const parts = [...listed(objects), lag?.cache, ...listed(lag?.shown ?? {}), late && textOf(late), textOf(budget)]
  const seen = new Map<string, number>()
  return parts.join('\n').replaceAll(/#\d+#/g, (id) => `#${seen.get(id) ?? seen.set(id, seen.size).size - 1}`)
}
