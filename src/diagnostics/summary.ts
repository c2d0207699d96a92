/** A few lines on what is wrong in a cluster. A custom resource can have any shape, so no field is trusted to have its type. */
import { isRecord } from '../base/is-record.ts'
import type { Collected } from './collect.ts'

const MOST_OBJECTS = 10
const MOST_WARNINGS = 5
const LONGEST_LINE = 240
const GOOD_PHASE =
  /^(active|available|bound|completed?|deployed|done|healthy|provisioned|ready|running|succeeded|synced)$/i
const BAD_CONDITION =
  /^((Ready|Available|Synced|Healthy|Accepted|Programmed|PodScheduled)=(False|Unknown)|(Failed|Stalled|Degraded)=True)$/

type Fields = Readonly<Record<string, unknown>>
const fields = (value: unknown): Fields => (isRecord(value) ? value : {})
const each = (value: unknown): Fields[] => (Array.isArray(value) ? value.filter(isRecord) : [])
const texts = (separator: string, ...parts: unknown[]): string =>
  parts.filter((part) => typeof part === 'string' && part !== '').join(separator)
const nameOf = ({ namespace, name }: Fields): string => texts('/', namespace, name)

/** Empty if nothing is known to be wrong. */
export function summarize({ resources }: Pick<Collected, 'resources'>): string[] {
  // Custom resources come last in a bundle and first here, because pods are mostly their consequence.
  const troubled = Object.entries(resources)
    .reverse()
    .flatMap(([kind, objects]) =>
      each(objects).flatMap((object) => {
        const why = troubleOf(kind, object)
        return why ? `not ready: ${kind} ${nameOf(fields(object['metadata']))}: ${why}` : []
      }),
    )
  const more = troubled.length > MOST_OBJECTS ? [`not ready: ${troubled.length - MOST_OBJECTS} more`] : []
  return [...troubled.slice(0, MOST_OBJECTS), ...more, ...lastWarnings(each(resources['events']))].map((line) =>
    line.replace(/\s+/g, ' ').slice(0, LONGEST_LINE),
  )
}

function troubleOf(kind: string, { metadata, spec, status }: Fields): string | undefined {
  const { deletionTimestamp, finalizers } = fields(metadata)
  if (deletionTimestamp && Array.isArray(finalizers)) return `its deletion waits for ${texts(', ', ...finalizers)}`
  if (kind === 'pods') return podTrouble(fields(status))
  if (!['deployments', 'statefulsets', 'daemonsets'].includes(kind)) return statusTrouble(fields(status))
  const { numberReady = 0, readyReplicas: ready = numberReady, desiredNumberScheduled } = fields(status)
  const wanted = fields(spec)['replicas'] ?? desiredNumberScheduled
  return Number(ready) < Number(wanted) ? `${ready} of ${wanted} ready` : undefined
}

function podTrouble(status: Fields): string | undefined {
  if (status['phase'] === 'Succeeded') return undefined
  const stopped = [...each(status['initContainerStatuses']), ...each(status['containerStatuses'])].flatMap(
    ({ name, state }) => {
      const { reason, message, exitCode } = fields(fields(state)['waiting'] ?? fields(state)['terminated'])
      return reason && exitCode !== 0 ? texts(': ', `container ${name}`, reason, message) : []
    },
  )
  return stopped[0] ?? statusTrouble(status)
}

function statusTrouble({ conditions, state, phase = state, message }: Fields): string | undefined {
  const stateOf = ({ type, status }: Fields) => texts('=', type, status)
  const bad = each(conditions).find((condition) => BAD_CONDITION.test(stateOf(condition)))
  if (bad !== undefined) return texts(': ', stateOf(bad), bad['reason'], bad['message'])
  if (each(conditions).map(stateOf).includes('Ready=True')) return undefined
  return typeof phase === 'string' && !GOOD_PHASE.test(phase) ? texts(': ', phase, message) : undefined
}

function lastWarnings(events: readonly Fields[]): string[] {
  const at = ({ series, lastTimestamp, eventTime, metadata }: Fields) =>
    Date.parse(
      String(fields(series)['lastObservedTime'] ?? lastTimestamp ?? eventTime ?? fields(metadata)['creationTimestamp']),
    )
  return events
    .filter(({ type }) => type === 'Warning')
    .sort((a, b) => at(a) - at(b))
    .slice(-MOST_WARNINGS)
    .map(({ involvedObject, reason, message }) => {
      const about = fields(involvedObject)
      return texts(': ', 'warning', texts(' ', about['kind'], nameOf(about)), reason, message)
    })
}
