/** A few lines on what is wrong in a cluster. A custom resource can have any shape, so no field is trusted to have its type. */

import { causesOf, type PodCause } from '../api/pod-causes.ts'
import { isRecord } from '../base/is-record.ts'
import { someOf } from '../base/some-of.ts'
import type { Collected } from './collect.ts'

const MAX_OBJECTS = 10
const MAX_WARNINGS = 5
const MAX_LINE_LENGTH = 240
const KEPT_END = 80
/** A sound kubelet warns of these at its start. */
const ROUTINE_WARNING = /^(CgroupV1|InvalidDiskCapacity)$/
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

/** Empty if nothing is known to be wrong. It leaves out what has one of the causes in `told`. */
export function summarize(
  { resources, logs = [], withStatus = [] }: Pick<Collected, 'resources'> & Partial<Collected>,
  told: readonly string[] = [],
): string[] {
  const events = lastEvents(each(resources['events']))
  // Custom resources come last in a bundle and first here, because pods are mostly their consequence.
  const troubled = Object.entries(resources)
    .reverse()
    .flatMap(([kind, objects]) =>
      each(objects).flatMap((object) => {
        const isUntouched = withStatus.includes(kind) && isDefaultStatus(fields(object['status']))
        const why =
          troubleOf(kind, object) ?? (isUntouched ? 'it has no status; is its controller running?' : undefined)
        return why ? { kind, metadata: fields(object['metadata']), status: fields(object['status']), why } : []
      }),
    )
  // The simulation says "its pods are" where an Event names one pod.
  const known = told.map((cause) => cause.replace(/^its pods are/, ''))
  const isNews = (text: unknown): boolean => !known.some((cause) => cause !== '' && String(text).includes(cause))
  const shown = troubled.slice(0, MAX_OBJECTS)
  const causes = shown.map(({ kind, metadata, status, why }) => {
    const event = events.find((one) => isAbout(one, metadata))
    const cause =
      event === undefined || why.includes(String(event['message']).replace(/^Error: /, ''))
        ? []
        : [event['reason'], event['message']]
    const words = kind === 'pods' ? lastWords(status, metadata, logs) : undefined
    return { kind, name: nameOf(metadata), why: texts(': ', why, ...(words ?? cause)) }
  })
  const lines = causes
    .filter(({ why }) => isNews(why))
    .flatMap((one) => {
      const same = causes.filter(({ kind, why }) => kind === one.kind && why === one.why)
      return same[0] === one
        ? `not ready: ${one.kind} ${someOf(
            same.map(({ name }) => name),
            2,
          )}: ${one.why}`
        : []
    })
  const more = troubled.length > MAX_OBJECTS ? [`not ready: ${troubled.length - MAX_OBJECTS} more`] : []
  // A correct pod often waits a moment for its claim.
  const isPlacedSince = (event: Fields): boolean =>
    event['reason'] === 'FailedScheduling' &&
    each(resources['pods']).some(({ metadata, spec }) => isAbout(event, fields(metadata)) && fields(spec)['nodeName'])
  const others = events.filter(
    (event) =>
      event['type'] === 'Warning' &&
      !ROUTINE_WARNING.test(String(event['reason'])) &&
      isNews(event['message']) &&
      !isPlacedSince(event) &&
      !shown.some(({ metadata }) => isAbout(event, metadata)),
  )
  return [
    ...lines,
    ...more,
    ...unfinishedJobs(each(resources['pods']), logs).slice(0, MAX_WARNINGS),
    ...others.slice(-MAX_WARNINGS).map(describeWarning),
  ].map((line) => shortened(line.replace(/\s+/g, ' ')))
}

/** A chain of errors ends with its cause, so the middle is cut. */
const shortened = (line: string): string =>
  line.length <= MAX_LINE_LENGTH ? line : `${line.slice(0, MAX_LINE_LENGTH - KEPT_END - 3)}...${line.slice(-KEPT_END)}`

/** A test that hangs has pods that look healthy. */
function unfinishedJobs(pods: readonly Fields[], logs: Collected['logs']): string[] {
  const running = pods.filter(({ status }) => fields(status)['phase'] === 'Running' && !podTrouble(fields(status)))
  return running.flatMap(({ metadata }) => {
    const { namespace, name, ownerReferences } = fields(metadata)
    const job = each(ownerReferences).find(({ kind }) => kind === 'Job')
    const line = logs
      .findLast((one) => one.namespace === namespace && one.pod === name)
      ?.text.trim()
      .split('\n')
      .at(-1)
    return job ? texts(': its log ends with: ', `not finished: jobs ${nameOf({ ...job, namespace })}`, line) : []
  })
}

const isDefaultStatus = (status: Fields): boolean =>
  Object.keys(status).length === 0 || Number(status['observedGeneration']) < 1

const isAbout = (event: Fields, { uid }: Fields): boolean =>
  uid !== undefined && fields(event['involvedObject'])['uid'] === uid

/** Returns the last line in the log of the pod's container that has exited. */
function lastWords(status: Fields, { namespace, name }: Fields, logs: Collected['logs']): string[] | undefined {
  const { container, exit } = stoppedContainer(status) ?? {}
  const log = logs.find((one) => one.namespace === namespace && one.pod === name && one.container === container?.name)
  const line = exit?.exitCode ? log?.text.trim().split('\n').at(-1) : undefined
  return line ? ['its log ends with', line] : undefined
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

/** The first container that waits or has failed. The API server has validated a pod, so its status has the usual shape. */
const stoppedContainer = (status: Fields): PodCause | undefined =>
  causesOf({ status }).find(({ container, reason, kind }) => container && reason && kind !== 'Completed')

function podTrouble(status: Fields): string | undefined {
  if (status['phase'] === 'Succeeded') return undefined
  const { container, reason, message, exit } = stoppedContainer(status) ?? {}
  if (container === undefined) return statusTrouble(status)
  return texts(': ', `container ${container.name}`, reason, exit?.exitCode ? `exit code ${exit.exitCode}` : message)
}

function statusTrouble({ conditions, state, phase = state, message }: Fields): string | undefined {
  const stateOf = ({ type, status }: Fields) => texts('=', type, status)
  const bad = each(conditions).find((condition) => BAD_CONDITION.test(stateOf(condition)))
  if (bad !== undefined) return texts(': ', stateOf(bad), bad['reason'], bad['message'])
  if (each(conditions).map(stateOf).includes('Ready=True')) return undefined
  return typeof phase === 'string' && !GOOD_PHASE.test(phase) ? texts(': ', phase, message) : undefined
}

/** Returns each object's last warning, oldest first. A claim's cause may be in a Normal Event. */
function lastEvents(events: readonly Fields[]): Fields[] {
  const at = ({ series, lastTimestamp, eventTime, metadata }: Fields) =>
    Date.parse(
      String(fields(series)['lastObservedTime'] ?? lastTimestamp ?? eventTime ?? fields(metadata)['creationTimestamp']),
    )
  const sorted = events
    .filter(
      ({ type, involvedObject }) => type === 'Warning' || fields(involvedObject)['kind'] === 'PersistentVolumeClaim',
    )
    .sort((a, b) => at(a) - at(b))
  const last = new Map(sorted.map((event) => [fields(event['involvedObject'])['uid'] ?? event, event]))
  return [...last.values()].sort((a, b) => at(a) - at(b))
}

function describeWarning({ involvedObject, reason, message }: Fields): string {
  const about = fields(involvedObject)
  return texts(': ', 'warning', texts(' ', about['kind'], nameOf(about)), reason, message)
}
