/** Indexes, success and failure policies of Jobs, and the time zone of CronJobs. */

import { quoteGo } from '../../../base/quote-go.ts'
import { canonicalZone } from '../cron-schedule.ts'
import type { Field } from '../validation/field.ts'
import { dnsLabel } from '../validation/syntax.ts'
import { checkTemplate } from './pod.ts'

const MANY_COMPLETIONS = 100_000
const MAX_WITH_MANY = 10_000

export function checkJob(job: Field): void {
  const [spec, name] = [job.get('spec'), job.get('metadata.name')]
  checkJobSpec(spec)
  const last = spec.get('completions').number - 1
  if (spec.get('completionMode').text === 'Indexed' && last >= 0 && dnsLabel(`${name.text}-${last}`).length > 0)
    name.invalid(`will not able to create pod with invalid DNS label: ${name.text}-${last}`)
}

export function checkCronJob(cronJob: Field): void {
  checkJobSpec(cronJob.get('spec.jobTemplate.spec'))
  cronJob.get('spec.timeZone').ifSet((zone) => {
    if (isMisspelt(zone.text)) zone.invalid(`unknown time zone ${zone.text}`)
  })
}

/** Intl also takes offsets, abbreviations and any case, which the IANA database does not have. It does not list that database's aliases. */
function isMisspelt(zone: string): boolean {
  const canonical = canonicalZone(zone)
  if (canonical === undefined || /^(CET|EET|EST|GMT|HST|MET|MST|PRC|ROC|ROK|UCT|UTC|WET)$/.test(zone)) return false
  if (canonical !== zone && canonical.toLowerCase() === zone.toLowerCase()) return true
  return /(^|\/)[^A-Z]|[A-Z]{5}|^[A-Za-z]{3}$|^SystemV/.test(zone)
}

function checkJobSpec(spec: Field): void {
  checkTemplate(spec.get('template'))
  spec.get('managedBy').atMostBytes(63)
  if (spec.get('podFailurePolicy').isSet) checkFailurePolicy(spec)
  if (spec.get('completionMode').text !== 'Indexed') return
  if (spec.get('successPolicy').isSet) checkSuccessPolicy(spec)
  if (!(spec.get('completions').number > MANY_COMPLETIONS && spec.get('backoffLimitPerIndex').isSet)) return
  spec.get('maxFailedIndexes').required(`must be specified when completions is above ${MANY_COMPLETIONS}`)
  const detail = `must be less than or equal to ${MAX_WITH_MANY} when completions are above ${MANY_COMPLETIONS} and used with backoff limit per index`
  for (const count of spec.present('parallelism', 'maxFailedIndexes')) count.atMost(MAX_WITH_MANY, detail)
}

function checkFailurePolicy(spec: Field): void {
  spec.get('podReplacementPolicy').oneOf('Failed')
  spec.get('podFailurePolicy.rules').atMostItems(20)
  for (const rule of spec.items('podFailurePolicy.rules')) {
    if (rule.get('action').text === 'FailIndex' && !spec.get('backoffLimitPerIndex').isSet)
      rule.get('action').invalid('requires the backoffLimitPerIndex to be set')
    rule.get('onPodConditions').atMostItems(20)
    const [list, codes] = [rule.get('onExitCodes.values'), rule.items('onExitCodes.values')]
    list.atMostItems(255)
    if (codes.some((code, index) => code.number < Number(codes[index - 1]?.value))) list.invalid('must be ordered')
  }
}

function checkSuccessPolicy(spec: Field): void {
  const completions = spec.get('completions').number
  spec
    .get('successPolicy.rules')
    .required('at least one rules must be specified when the successPolicy is specified')
    ?.atMostItems(20)
  for (const rule of spec.items('successPolicy.rules')) {
    if (rule.keys().length === 0) rule.missing('at least one of succeededCount or succeededIndexes must be specified')
    const [count, total] = [rule.get('succeededCount'), countIndexes(rule, 'succeededIndexes', completions)]
    count.atLeast(0)
    count.atMost(completions, `must be less than or equal to ${completions} (the number of specified completions)`)
    if (rule.get('succeededIndexes').isSet)
      count.atMost(
        total,
        `must be less than or equal to ${total} (the number of indexes in the specified succeededIndexes field)`,
      )
  }
}

export function checkJobIndexes(job: Field): void {
  const completions = job.get('spec.completions').number
  for (const name of ['completedIndexes', 'failedIndexes']) countIndexes(job.get('status'), name, completions)
}

/** Counts the indexes of a list such as `1,3-5`, and reports its first fault. */
function countIndexes(owner: Field, name: string, completions: number): number {
  const list = owner.get(name)
  let [total, previous] = [0, -1]
  for (const range of list.isEmpty ? [] : list.text.split(',')) {
    const fault = rangeFault(range, previous, completions)
    if (fault !== undefined) {
      list.invalid(`error parsing ${name}: ${fault}`)
      return 0
    }
    const [first = 0, last = first] = range.split('-').map(Number)
    total += last - first + 1
    previous = last
  }
  return total
}

function rangeFault(range: string, before: number, completions: number): string | undefined {
  const bounds = range.split('-')
  if (bounds.length > 2)
    return `the fragment ${quoteGo(range)} violates the requirement that an index interval can have at most two parts separated by '-'`
  let previous = before
  for (const bound of bounds) {
    if (!/^\+?\d+$/.test(bound)) return `cannot convert string to integer for index: ${quoteGo(bound)}`
    if (Number(bound) >= completions) return `too large index: ${quoteGo(bound)}`
    if (Number(bound) <= previous) return `non-increasing order, previous: ${previous}, current: ${Number(bound)}`
    previous = Number(bound)
  }
  return undefined
}
