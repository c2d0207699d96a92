/**
 * Reads the Kubernetes Events of operations, which the API calls notes. All event streams share one watch, which runs
 * only while a stream is open.
 */
import { EVENTS, type KubeEvent } from '../../api/builtin/core.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { createInformer, type Informer } from '../../kube/cache/informer.ts'
import type { HttpDeps } from '../deps.ts'
import type { NoteView } from '../server/note-schema.ts'

type Deps = Pick<HttpDeps, 'client' | 'namespace' | 'clock' | 'log'>

export interface NoteFeed {
  /** Returns the notes that have arrived since the last call, oldest first. The first call includes the earlier ones. */
  take(): NoteView[]
  close(): void
}

export interface OperationNotes {
  /** Returns all notes of an operation that the API server still has, oldest first. */
  of(operation: NodeOperation): Promise<NoteView[]>
  /** Starts collecting an operation's notes, and calls `onNote` whenever a new one arrives. */
  follow(operation: NodeOperation, onNote: () => void): Promise<NoteFeed>
}

/** The longest wait for the initial list of Events, so that a slow list does not delay showing the operation. */
const FIRST_NOTES_MS = 1_000

export function createOperationNotes(deps: Deps): OperationNotes {
  const { client, namespace, clock } = deps
  const watch = createSharedWatch(deps)
  return {
    async of({ metadata }) {
      const fieldSelector = `involvedObject.uid=${metadata.uid}`
      const { items } = await client.list(EVENTS, { namespace, fieldSelector })
      return items.toSorted(oldestFirst).map((event) => ({ ...noteOf(event), at: momentOf(event) }))
    },
    async follow({ metadata }, onNote) {
      const told = new Set<string>()
      let waiting: KubeEvent[] = []
      const { informer, filled, release } = watch.use()
      const unsubscribe = informer.on(({ type, object }) => {
        const { uid } = object.metadata
        // Each Event is delivered once. An update to a known Event is skipped, because it only increments the Event's count.
        if (type === 'DELETED' || object.involvedObject.uid !== metadata.uid || told.has(uid)) return
        told.add(uid)
        waiting.push(object)
        onNote()
      })
      await Promise.race([filled, clock.after(FIRST_NOTES_MS)])
      return {
        take() {
          const taken = waiting.toSorted(oldestFirst).map(noteOf)
          waiting = []
          return taken
        },
        close() {
          unsubscribe()
          release()
        },
      }
    },
  }
}

interface SharedWatch {
  readonly informer: Informer<KubeEvent>
  readonly filled: Promise<void>
  readonly stopping: AbortController
  users: number
}

function createSharedWatch({ client, namespace, clock, log }: Deps) {
  let shared: SharedWatch | undefined
  const open = (): SharedWatch => {
    const fieldSelector = `involvedObject.kind=${NODE_OPERATIONS.kind}`
    const informer = createInformer(client, EVENTS, { namespace, fieldSelector, clock, log })
    const stopping = new AbortController()
    return { informer, stopping, filled: informer.start(stopping.signal), users: 0 }
  }
  return {
    use() {
      shared ??= open()
      const used = shared
      used.users += 1
      return {
        informer: used.informer,
        filled: used.filled,
        release() {
          used.users -= 1
          if (used.users > 0) return
          used.stopping.abort()
          if (shared === used) shared = undefined
        },
      }
    },
  }
}

const momentOf = ({ eventTime, firstTimestamp, metadata }: KubeEvent): string =>
  eventTime ?? firstTimestamp ?? metadata.creationTimestamp ?? ''

const oldestFirst = (a: KubeEvent, b: KubeEvent): number => (momentOf(a) < momentOf(b) ? -1 : 1)

const noteOf = ({ reason = '', message = '', type }: KubeEvent): NoteView => ({
  reason,
  message,
  level: type === 'Warning' ? 'Warning' : 'Info',
})
