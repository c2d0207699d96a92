/** Runs one real pass of the syncer over a world, and cuts it at one of its writes. */
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { type Frame, type Side, SyncerError } from '../../../src/embedded-kubernetes/vkobe/syncer/frame.ts'
import { syncPair } from '../../../src/embedded-kubernetes/vkobe/syncer/pair-controller.ts'
import { podSync, referenceSync } from '../../../src/embedded-kubernetes/vkobe/syncer/pods.ts'
import { claimSync } from '../../../src/embedded-kubernetes/vkobe/syncer/storage.ts'
import type { IndexFunction, Informer } from '../../../src/kube/cache/informer.ts'
import type { KubeClient, ObjectRef } from '../../../src/kube/client/client.ts'
import { isKubeError, KubeError } from '../../../src/kube/errors.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { PLACE, SETTINGS } from '../../support/fixtures/sync.ts'
import { NOW } from '../../support/fixtures/workloads.ts'
import { apply } from './api-server.ts'
import { judge } from './invariants.ts'
import { AT, STORE_UID, type World, type Write, within } from './world.ts'

export const PASSES = {
  pod: (frame: Frame) => syncPair(frame, podSync(frame), 'default/web'),
  ConfigMap: (frame: Frame) => syncPair(frame, referenceSync(frame, 'configMaps'), 'default/settings'),
  claim: (frame: Frame) => syncPair(frame, claimSync(frame), 'default/data'),
}

export interface Cut {
  readonly fault: 'crash' | 'lostAnswer' | 'lateWrite'
  /** The number of the write, from 0. */
  readonly write: number
}

const TOKEN = `x.${Buffer.from(JSON.stringify({ iat: 0, exp: 3600 })).toString('base64url')}.x`

export function applyJudged(world: World, write: Write, isLate: boolean): World {
  const after = apply(world, write)
  return { ...after, violations: [...after.violations, ...judge(world, write, after, isLate)] }
}

export async function runPass(start: World, pass: keyof typeof PASSES, cut?: Cut) {
  let world = start
  const writes: string[] = []
  function send(write: Write): KubeObject {
    const fault = writes.length === cut?.write ? cut.fault : undefined
    writes.push(`${write.verb} ${write.at}`)
    world = fault === 'lateWrite' ? { ...world, late: write } : applyJudged(world, write, false)
    // A syncer that starts again lists everything.
    if (fault === 'crash') world = { ...world, lag: undefined }
    if (fault !== undefined) throw new KubeError('Unreachable', fault)
    return world.objects[write.at]!
  }

  function sideOf(side: 'guest' | 'host'): Side {
    const at = (type: ResourceType, { name }: Partial<ObjectRef>) => `${side}/${type.plural}/${name}`
    const client: Partial<Record<keyof KubeClient, (...args: never[]) => Promise<unknown>>> = {
      get: async (type: ResourceType, ref: ObjectRef) =>
        world.objects[at(type, ref)] ?? Promise.reject(new KubeError('NotFound', ref.name)),
      create: async (type: ResourceType, body: KubeObject) =>
        send({ verb: 'create', at: at(type, body.metadata), body }),
      replace: async (type: ResourceType, body: KubeObject) =>
        send({ verb: 'replace', at: at(type, body.metadata), body }),
      patch: async (type: ResourceType, ref: ObjectRef, { body }: { body: KubeObject }) =>
        send({ verb: 'patch', at: at(type, ref), body }),
      delete: async (type: ResourceType, ref: ObjectRef, options: object) =>
        send({ verb: 'delete', at: at(type, ref), options }),
      async raw(
        _: string,
        path: string,
        body: KubeObject & { target: ObjectRef; spec: { boundObjectRef: { uid: string } } },
      ) {
        if (path.endsWith('/binding'))
          return send({ verb: 'bind', at: AT.guestPod, uid: body.metadata.uid, node: body.target.name })
        if (world.objects[AT.guestPod]?.metadata.uid !== body.spec.boundObjectRef.uid)
          throw new KubeError('Conflict', path)
        return { status: { token: TOKEN } }
      },
    }
    const indexes = new Map<string, IndexFunction<KubeObject>>()
    function cache(type: ResourceType): Partial<Informer<KubeObject>> {
      const id = `${side}/${type.plural}`
      const shown = () => (world.lag?.cache === id ? world.lag.shown : world.objects)
      const list = () => Object.values(within(shown(), id))
      return {
        list,
        get: (_, name) => shown()[at(type, { name })],
        addIndex: (name, valuesOf) => indexes.set(name, valuesOf),
        byIndex: (name, value) => list().filter((object) => indexes.get(name)?.(object).includes(value)),
        record(object) {
          if (world.lag?.cache !== id) return
          world = { ...world, lag: { cache: id, shown: { ...world.lag.shown, [at(type, object.metadata)]: object } } }
        },
      }
    }
    return { client, cache } as unknown as Side
  }

  const frame = {
    ...{ guest: sideOf('guest'), host: sideOf('host'), place: PLACE, storeUid: STORE_UID, log: silentLog },
    settings: { ...SETTINGS, policy: { storageClasses: ['standard'] } },
    events: { record: () => undefined },
    clock: { now: () => NOW },
  }
  await PASSES[pass](frame as unknown as Frame).catch((error: unknown) => {
    if (!isKubeError(error) && !(error instanceof SyncerError)) throw error
  })
  return { world, writes }
}
