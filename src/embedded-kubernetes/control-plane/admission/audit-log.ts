/** Keeps an audit event for each of the latest requests that admission has annotated. The events are kept in memory only. */
import { describeUser } from '../auth/user.ts'
import type { Change, Sender } from './plugin.ts'

const MAX_EVENTS = 500
/** The maximum total length of one event's annotations, in characters. It is limited because webhooks and policies supply the text. */
const MAX_EVENT_LENGTH = 16 * 1024

interface AuditEvent {
  readonly head: object
  readonly annotations: Map<string, string>
  length: number
}

export class AuditLog {
  readonly #now: () => number
  readonly #events: AuditEvent[] = []
  readonly #bySender = new WeakMap<Sender, AuditEvent>()

  constructor(now: () => number) {
    this.#now = now
  }

  annotate(sender: Sender, change: Change, key: string, value: string): void {
    const event = this.#bySender.get(sender) ?? this.#begin(sender, change)
    const length = event.length + key.length + value.length
    if (event.annotations.has(key) || length > MAX_EVENT_LENGTH) return
    event.annotations.set(key, value)
    event.length = length
  }

  text(): string {
    const lines = this.#events.map(({ head, annotations }) => ({
      ...head,
      annotations: Object.fromEntries(annotations),
    }))
    return lines.map((line) => `${JSON.stringify(line)}\n`).join('')
  }

  #begin(sender: Sender, { operation, definition, subresource, namespace, name }: Change): AuditEvent {
    const head = {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      verb: operation.toLowerCase(),
      user: describeUser(sender.user),
      objectRef: {
        resource: definition.plural,
        namespace: namespace || undefined,
        name: name.slice(0, 253) || undefined,
        apiGroup: definition.group || undefined,
        apiVersion: definition.version,
        subresource: subresource || undefined,
      },
      stageTimestamp: new Date(this.#now()).toISOString(),
    }
    const event = { head, annotations: new Map(), length: 0 }
    this.#bySender.set(sender, event)
    if (this.#events.push(event) > MAX_EVENTS) this.#events.shift()
    return event
  }
}
