/** Keeps the simulation's warnings for the cluster's holder. Events do not serve: they go with their namespace, which test tools delete. */
import { LRUCache } from 'lru-cache'
import type { Pod } from '../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { isDeleting, type KubeObject } from '../../api/resource.ts'
import { ASSUMED_PRESENT, type Finding, type ReadFindings, WOULD_NOT_START } from '../../api/simulation-report.ts'
import type { EventRecorder } from '../../kube/events/event-recorder.ts'
import { cacheOf } from '../../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import type { Note } from '../../workload-controllers/engine/plan.ts'
import { controllerRef, isReady } from '../../workload-controllers/objects/pods.ts'
import { annotationOf } from '../annotations.ts'
import { describeWorkload, HELM_HOOK, lineageOf } from './lineage.ts'

const MOST_ENTRIES = 1000
/** While a chart is applied, a correct pod may wait a moment for its claim or its Secret. */
const PATIENCE_MS = 3_000

interface Holdup {
  readonly about: KubeObject
  readonly finding: Finding
  readonly since: number
}

export interface Ledger {
  /** Returns a recorder that also enters the Events here. */
  readonly recorder: ManagerDeps['recorder']
  readonly findings: ReadFindings
}

/** The pods of a workload, and the attempts to create one, differ only in their names. */
const withoutPodName = (message: string): string =>
  message.replace(/\(pod: "[^"]*", /, '(').replace(/^.*?pods "[^"]*" is/, 'its pods are')

export function createLedger({ caches, clock, recorder }: ManagerDeps): Ledger {
  const passed = new LRUCache<string, Finding>({ max: MOST_ENTRIES })
  /** By the UID of what is held up. */
  const holdups = new LRUCache<string, Holdup>({ max: MOST_ENTRIES })
  const counted = new LRUCache<string, true>({ max: MOST_ENTRIES })
  const counts = { jobs: 0, tests: 0 }

  caches.pods.on(({ type, object }) => {
    if (type === 'ADDED') holdups.delete(controllerRef(object)?.uid ?? '')
  })

  function enter(about: KubeObject, { type, reason, message }: Note): void {
    if (reason === 'Started') count(lineageOf(about, caches))
    if (reason === 'Scheduled') holdups.delete(about.metadata.uid)
    // Kubernetes gives the cause of a Pending claim in a Normal Event.
    if (type === 'Normal' ? about.kind !== 'PersistentVolumeClaim' : reason === 'NotSimulated') return
    keep(about, { subject: describeWorkload(lineageOf(about, caches)), reason, message: withoutPodName(message) })
  }

  function keep(about: KubeObject, finding: Finding): void {
    const { uid } = about.metadata
    if ([WOULD_NOT_START, ASSUMED_PRESENT].includes(finding.reason)) passed.set(JSON.stringify(finding), finding)
    else holdups.set(uid, { about, finding, since: holdups.get(uid)?.since ?? clock.now() })
  }

  function count(lineage: readonly KubeObject[]): void {
    const test = lineage.find((object) => /\btest\b/.test(annotationOf(object, HELM_HOOK) ?? ''))
    const uid = (test ?? lineage.find(({ kind }) => kind === 'Job'))?.metadata.uid
    if (uid === undefined || counted.has(uid)) return
    counted.set(uid, true)
    counts[test === undefined ? 'jobs' : 'tests'] += 1
  }

  function isHeldUp({ about: { kind = '', metadata } }: Holdup): boolean {
    const current = cacheOf(caches, kind)?.get(metadata.namespace, metadata.name)
    if (current?.metadata.uid !== metadata.uid || isDeleting(current)) return false
    if (kind === 'PersistentVolumeClaim') return (current as PersistentVolumeClaim).status?.phase !== 'Bound'
    return kind !== 'Pod' || !(isReady(current as Pod) || (current as Pod).status?.phase === 'Succeeded')
  }

  return {
    recorder(component): EventRecorder {
      const events = recorder(component)
      return {
        flush: (timeoutMs) => events.flush(timeoutMs),
        close: () => events.close(),
        record(about, content) {
          enter(about, content)
          events.record(about, content)
        },
      }
    },
    findings(isFinal) {
      const waiting = [...holdups.values()]
        .reverse()
        .filter((holdup) => (isFinal || clock.now() - holdup.since >= PATIENCE_MS) && isHeldUp(holdup))
        .map(({ finding }) => [JSON.stringify(finding), finding] as const)
      const isStarting = caches.pods
        .list()
        .some(({ metadata, status }) => status?.phase === 'Pending' && !holdups.has(metadata.uid))
      return { waiting: [...new Map(waiting).values()], isStarting, passed: [...passed.values()].reverse(), ...counts }
    },
  }
}
