/**
 * Summarizes a diagnostics bundle in a few lines that say what is wrong in the cluster. A custom resource can have any
 * shape, so the type of each field is checked before use.
 */

import { causesOf, type PodCause } from '../api/pod-causes.ts'
import { isRecord } from '../base/is-record.ts'
import { someOf } from '../base/some-of.ts'
import type { Collected } from './collect.ts'
import { policyLines } from './policy-lines.ts'

const MAX_OBJECTS = 10
const MAX_WARNINGS = 5
const MAX_LINE_LENGTH = 240
const KEPT_END = 80
/** The reasons of Warning Events that even a healthy kubelet emits when it starts. */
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

/**
 * Returns a few lines on the cluster's problems, or none if it has no known problem. Problems whose cause is in `told`,
 * the causes that the user has already seen, are left out.
 */
export function summarize(
  { resources, logs = [], withStatus = [], isolatedPods }: Pick<Collected, 'resources'> & Partial<Collected>,
  told: readonly string[] = [],
): string[] {
  const events = lastEvents(each(resources['events']))
  // Reverse the bundle's order to list custom resources first, because a pod's problem is usually a consequence of theirs.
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
  // A cause from the simulation starts with "its pods are", whereas an Event names one pod. Strip that prefix so that the two match.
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
  // Ignore FailedScheduling for a pod that has a node by now. A correct pod often waits a moment for its PersistentVolumeClaim.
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
    ...policyLines(
      isolatedPods,
      new Set(troubled.flatMap(({ kind, metadata }) => (kind === 'pods' ? nameOf(metadata) : []))),
    ),
    ...others.slice(-MAX_WARNINGS).map(describeWarning),
  ].map((line) => shortened(line.replace(/\s+/g, ' ')))
}

/** Shortens a long line by cutting out its middle, because a chain of errors ends with the root cause. */
const shortened = (line: string): string =>
  line.length <= MAX_LINE_LENGTH ? line : `${line.slice(0, MAX_LINE_LENGTH - KEPT_END - 3)}...${line.slice(-KEPT_END)}`

/** Returns a line for each Job pod that is still running. Such a pod looks healthy, but may be a test that hangs. */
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

/** Returns the last log line of the pod's first waiting or failed container, if that container has exited with an error. */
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

/** Returns the pod's first container that is waiting or has failed. The API server validates pods, so the status has the usual shape. */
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

/**
 * Returns each object's last Warning Event, oldest first. For a PersistentVolumeClaim, Normal Events count too, because
 * they may say why it is Pending.
 */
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
