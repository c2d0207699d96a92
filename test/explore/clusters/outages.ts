/** The observer's own record of each time that an app or a Service had no Ready pod, or members had no majority, whatever the cause. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { type FakeApiServer, hasLostPower, isReady, type Stored } from './api-server.ts'
import type { Accepts } from './exemptions.ts'
import type { App } from './scenario.ts'
import type { Silence } from './silence.ts'
import { TYPES } from './tenants.ts'

interface Outage {
  /** `Kind namespace/name`. */
  readonly name: string
  readonly loses: 'EveryPod' | 'Majority'
  readonly since: number
  until?: number
  /** Kobe may date the outage this early. Beside a node without power, that is the node's last renewal of its Lease. */
  earliest: number
  /** Tells when the pods' conditions began to show the outage. Pods on a node without power look Ready for a while. */
  shownAt?: number
  /** Whether it began while the operator's watch was silent, or while no process ran. */
  isUnseen: boolean
}

interface Level extends Pick<Outage, 'name' | 'loses'> {
  readonly isUp: boolean
  readonly pods: number
}

/** Times may differ by this much. A shorter outage need not be reported, and Kobe has this long to store one before it is killed. */
const TOLERANCE_MS = 2_000

export const hasMembers = ({ kind, isPinned }: App): boolean =>
  kind === 'StatefulSet' || (kind === 'Custom' && isPinned === true)

export class Outages {
  readonly #api: FakeApiServer
  readonly #clock: Clock
  readonly #apps: readonly App[]
  readonly #silence: Silence
  readonly #kills: number[] = []
  /** Is true from the death of a run's process until its resume. */
  isUnattended = false
  #seen: Outage[] = []
  #up = new Set<string>()
  /** By level: its Ready pods at the last look, and when it last lost one. */
  readonly #counts = new Map<string, { pods: number; lostAt: number }>()

  constructor(api: FakeApiServer, clock: Clock, apps: readonly App[], silence: Silence) {
    this.#silence = silence
    this.#api = api
    this.#clock = clock
    this.#apps = apps.filter(({ kind }) => kind !== 'Job')
    this.#look()
    api.listeners.push(({ type, object, old }) => {
      if (object.kind === 'Pod' && old && (isReady(object) || isReady(old) || type === 'DELETED')) this.#look()
      else if (object.kind === 'Node' && old && hasLostPower(object) && !hasLostPower(old))
        this.#look(api.leases.renewedAt(object.metadata.name))
    })
  }

  operatorDies(): void {
    this.#kills.push(this.#clock.now())
  }

  #levels(ready: readonly Stored[]): Level[] {
    const count = (selector: object): number =>
      ready.filter(({ metadata }) => Object.entries(selector).every(([key, value]) => metadata.labels?.[key] === value))
        .length
    return this.#apps.flatMap((app): Level[] => {
      const { kind, spec } = this.#api.all(TYPES[app.kind]).find(({ metadata }) => metadata.name === app.name) ?? {}
      if (spec === undefined) return []
      const [name, pods, service] = [`${kind} default/${app.name}`, count({ app: app.name }), app.service ?? app.name]
      return [
        { name, pods, loses: 'EveryPod', isUp: pods > 0 || spec.template.spec.restartPolicy === 'Never' },
        { name, pods, loses: 'Majority', isUp: !hasMembers(app) || spec.replicas < 3 || pods > spec.replicas / 2 },
        {
          name: `Service default/${service}`,
          pods: count({ service }),
          loses: 'EveryPod',
          isUp: count({ service }) > 0,
        },
        {
          name: `Service default/${app.name}-rw`,
          loses: 'EveryPod',
          pods: count({ app: app.name, role: 'primary' }),
          isUp: count({ app: app.name, role: 'primary' }) > 0,
        },
      ]
    })
  }

  /** Updates the record. Outages that begin are dated at `since`, but not before a pod on a live node was still serving. */
  #look(since = this.#clock.now()): void {
    const dark = this.#api.all(NODES).find(hasLostPower)?.metadata.name
    const ready = this.#api.all(PODS).filter(isReady)
    const serving = ready.filter(({ spec }) => spec.nodeName !== dark)
    const levelsOf = (pods: readonly Stored[]) =>
      new Map(this.#levels(pods).map((level) => [level.name + level.loses, level]))
    const levels = levelsOf(serving)
    const shown = serving.length === ready.length ? levels : levelsOf(ready)
    const earliest = serving.length === ready.length ? since : this.#api.leases.renewedAt(dark)
    const now = this.#clock.now()
    const isUnseen =
      this.isUnattended || this.#silence.since !== undefined || now - this.#silence.endedAt <= TOLERANCE_MS
    for (const outage of this.#seen) if (levels.get(outage.name + outage.loses)?.isUp !== false) outage.until ??= now
    // Nothing shows that the node still had power when the pods of a running outage left it, after its last renewal.
    for (const outage of this.#seen) if (outage.until === undefined) outage.earliest = Math.min(outage.earliest, since)
    for (const [key, { name, loses, isUp, pods }] of levels) {
      const { pods: before = 0, lostAt = 0 } = this.#counts.get(key) ?? {}
      if (!isUp && this.#up.has(key))
        this.#seen.push({ name, loses, since: Math.max(since, lostAt), earliest, isUnseen })
      this.#counts.set(key, { pods, lostAt: pods < before ? now : lostAt })
    }
    for (const outage of this.#seen)
      if (outage.until === undefined && shown.get(outage.name + outage.loses)?.isUp === false) outage.shownAt ??= now
    this.#up = new Set([...levels].flatMap(([key, { isUp }]) => (isUp ? key : [])))
  }

  /** Compares the record with the status of an operation that has ended, in both directions. */
  untruths({ startedAt, finishedAt, gaps }: Stored, accepts: Accepts): string[] {
    const { items = [], omitted = 0, unwatched = [] } = gaps ?? {}
    const [start, end] = [Date.parse(startedAt), Date.parse(finishedAt)]
    const lengthOf = ({ since, until = end }: Outage): number => Math.min(until, end) - since
    const isNear = (a: number, b: number): boolean => Math.abs(a - b) <= TOLERANCE_MS
    const isDatedRight = ({ earliest, since }: Outage, at: number): boolean =>
      earliest - TOLERANCE_MS <= at && at <= since + TOLERANCE_MS
    const isNearKill = ({ shownAt = Number.NaN }: Outage): boolean => this.#kills.some((at) => isNear(at, shownAt))
    const isShownInTime = ({ shownAt = end, until = end }: Outage): boolean =>
      Math.min(until, end) - shownAt >= TOLERANCE_MS
    const isUnwatched = (at: number): boolean =>
      unwatched.some((one: Stored) => Date.parse(one.since) <= at && at <= Date.parse(one.until))
    // A run saves its record only when it is polled, which the harness does every two seconds.
    const isUnsaved = (since: number): boolean =>
      this.#kills.some((at) => since <= at && at - since <= 2 * TOLERANCE_MS)
    // The outage of a node without power begins before the pods show it, and Kobe has to be watching when they do.
    const isAdmitted = ({ isUnseen, since, shownAt = since }: Outage): boolean =>
      ((isUnseen || isUnsaved(since)) && isUnwatched(since)) || (shownAt > since + TOLERANCE_MS && isUnwatched(shownAt))
    const isSame = (outage: Outage, { name, loses, since }: Stored): boolean =>
      outage.name === name &&
      outage.loses === loses &&
      (isDatedRight(outage, Date.parse(since)) || isAdmitted(outage) || isNearKill(outage))
    const shortest = omitted > 0 ? Math.min(...items.map(({ seconds }: Stored) => seconds * 1000)) : 0
    const isReported = (one: Outage): boolean =>
      items.some((item: Stored) => isSame(one, item) && item.seconds * 1000 >= lengthOf(one) - TOLERANCE_MS)
    const missing = this.#seen
      .filter((one) => one.since > start && lengthOf(one) >= TOLERANCE_MS && !isReported(one))
      .filter((one) => !accepts('unwatchedGap', isAdmitted(one) || isNearKill(one)))
      .filter((one) => !accepts('invisibleGap', !isShownInTime(one)))
      .filter((one) => !accepts('shortGap', lengthOf(one) < shortest + TOLERANCE_MS))
    const invented = items.filter(
      (item: Stored) => item.seconds * 1000 > TOLERANCE_MS && !this.#seen.some((one) => isSame(one, item)),
    )
    // The next operation has to report an outage that still lasts.
    this.#seen = this.#seen.filter(({ until }) => until === undefined)
    return [
      ...missing.map(
        (one) =>
          `${one.name}: the result lacks its loss of ${one.loses} for ${lengthOf(one)} ms from ${new Date(one.since).toISOString()}: ${JSON.stringify(items)}`,
      ),
      ...invented.map((item: Stored) => `the result has a gap that nobody saw: ${JSON.stringify(item)}`),
    ]
  }
}
