/**
 * Collects the simulation's warnings for the report that the cluster's user gets. Events cannot be used for that,
 * because they are deleted with their namespace, and test tools delete their namespaces.
 */
import { LRUCache } from 'lru-cache'
import type { KubeObject } from '../../../api/resource.ts'
import {
  ASSUMED_PRESENT,
  type Finding,
  type Findings,
  MAX_FINDINGS,
  WOULD_NOT_START,
} from '../../../api/simulation-report.ts'
import type { EventRecorder } from '../../../kube/events/event-recorder.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import type { Note } from '../../workload-controllers/engine/plan.ts'
import { annotationOf, HELM_HOOK } from '../annotations.ts'
import { Holdups } from './holdups.ts'
import { lineageOf } from './lineage.ts'
import { describeObject, type Obstacle } from './obstacle.ts'

export interface Ledger {
  /** Returns an Event recorder that also adds the warnings that it records to the report. */
  readonly recorder: ManagerDeps['recorder']
  /**
   * Returns the report. A final report also includes objects that have only just become blocked, and those that were
   * deleted while blocked.
   */
  findings(isFinal?: boolean): Findings
  held(): KubeObject[]
  /**
   * Stores all obstacles that the latest check of a pod found. Events are not enough, because an Event names only the
   * first obstacle and is not repeated when the others change.
   */
  inspected(pod: KubeObject, obstacles: readonly Obstacle[]): void
}

/** Removes the pod's name from a message, so that the same problem in several pods of a workload is reported once. */
const withoutPodName = (message: string): string =>
  message.replace(/\(pod: "[^"]*", /, '(').replace(/^.*?pods "[^"]*" is/, 'its pods are')

/**
 * Reports whether an Event belongs in the report. Normal Events count only for claims, because Kubernetes explains a
 * Pending claim in a Normal Event.
 */
const isFinding = ({ kind }: KubeObject, { type, reason }: Note): boolean =>
  type === 'Normal' ? kind === 'PersistentVolumeClaim' : reason !== 'NotSimulated'

function remedyOf(obstacles: readonly Obstacle[]): Partial<Finding> {
  const declarations = obstacles.flatMap(({ declaration }) => declaration ?? [])
  return declarations.length === 0 ? {} : { declarations, writer: obstacles.find(({ writer }) => writer)?.writer }
}

export function createLedger(deps: ManagerDeps): Ledger {
  const { caches, recorder } = deps
  const passed = new LRUCache<string, Finding>({ max: MAX_FINDINGS })
  const holdups = new Holdups(deps)
  const counted = new LRUCache<string, true>({ max: MAX_FINDINGS })
  const obstacles = new LRUCache<string, readonly Obstacle[]>({ max: MAX_FINDINGS })
  const remedyFor = ({ metadata }: KubeObject, isExcused: boolean) =>
    remedyOf(obstacles.get(metadata.uid)?.filter(({ excuse }) => (excuse !== undefined) === isExcused) ?? [])
  const counts = { jobs: 0, tests: 0 }

  function enter(about: KubeObject, note: Note): void {
    const { reason, message } = note
    const lineage = lineageOf(about, caches)
    const workload = lineage.at(-1) ?? about
    if (reason === 'Scheduled') holdups.scheduled(about)
    if (reason === 'Started') {
      count(lineage)
      holdups.started(about, workload)
    }
    if (!isFinding(about, note)) return
    const finding = { subject: describeObject(workload), reason, message: withoutPodName(message) }
    if ([WOULD_NOT_START, ASSUMED_PRESENT].includes(reason))
      passed.set(JSON.stringify(finding), { ...finding, ...remedyFor(about, true) })
    else holdups.add(about, workload, finding)
  }

  function count(lineage: readonly KubeObject[]): void {
    const test = lineage.find((object) => /\btest\b/.test(annotationOf(object, HELM_HOOK) ?? ''))
    const uid = (test ?? lineage.find(({ kind }) => kind === 'Job'))?.metadata.uid
    if (uid === undefined || counted.has(uid)) return
    counted.set(uid, true)
    counts[test === undefined ? 'jobs' : 'tests'] += 1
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
    findings: (isFinal = false) => ({
      waiting: holdups.list(isFinal, (about) => remedyFor(about, false)),
      passed: [...passed.values()].reverse(),
      ...counts,
    }),
    inspected: ({ metadata }, found) => obstacles.set(metadata.uid, found.length > 0 ? found : undefined),
    held: () => holdups.objects(),
  }
}
