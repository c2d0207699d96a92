/** A watch of pods that stays open and delivers nothing more, as behind a VPN that has lost its state. New connections work. */

import { PODS } from '../../../src/api/builtin/pod.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import type { Stored } from './api-server.ts'
import { type FakeApiServer, isPoweredOff, isReady, podsOfApp } from './api-server.ts'
import { FAILURES } from './scenario.ts'
import { REPAIRED, scripted } from './tenants.ts'

/** Kubernetes sends one every minute. Time jumps by half a minute here, which must not make a watch look idle. */
const BOOKMARK_MS = 50_000
const UNREADY_MS = 100_000

export class Silence {
  /** Since when the operator's open watch of pods has been silent. */
  since: number | undefined
  endedAt = Number.NEGATIVE_INFINITY
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Begins when the first node goes down. One pod of the app then turns unready: the one that a drain would keep. */
  schedule(api: FakeApiServer, app: string): void {
    let hasBegun = false
    const patch = (pod: Stored, body: object): void => {
      if (podsOfApp(api, app).some(({ metadata }) => metadata.uid === pod?.metadata.uid))
        api.patch(PODS, pod.metadata, body)
    }
    api.listeners.push(({ object }) => {
      if (hasBegun || object.kind !== 'Node' || !isPoweredOff(object)) return
      hasBegun = true
      this.#clock.setTimer(3_000, () => {
        const [, pod] = podsOfApp(api, app)
          .filter(isReady)
          .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))
        this.since = this.#clock.now()
        patch(pod, { metadata: { annotations: scripted(FAILURES.unready) } })
        this.#clock.setTimer(UNREADY_MS, () => patch(pod, REPAIRED))
      })
    })
  }

  /** Also adds bookmarks, by which the operator tells a quiet cluster from a dead connection. */
  around(client: KubeClient): KubeClient {
    return { ...client, watch: (type, options) => this.#watch(client.watch(type, options), type.plural === 'pods') }
  }

  #end(): void {
    if (this.since !== undefined) this.endedAt = this.#clock.now()
    this.since = undefined
  }

  async *#watch(source: AsyncIterable<Stored>, isOfPods: boolean): AsyncGenerator<Stored> {
    const events = source[Symbol.asyncIterator]()
    const bookmark = { value: { type: 'BOOKMARK', object: { metadata: {} } }, done: false }
    if (isOfPods) this.#end()
    for (let next = events.next(); ;) {
      const due = Promise.withResolvers<typeof bookmark>()
      const cancel = this.#clock.setTimer(BOOKMARK_MS, () => due.resolve(bookmark))
      const result = await Promise.race([next, due.promise]).finally(cancel)
      if (result.done) return
      if (result !== bookmark) next = events.next()
      if (!isOfPods || this.since === undefined) yield result.value
    }
  }
}
