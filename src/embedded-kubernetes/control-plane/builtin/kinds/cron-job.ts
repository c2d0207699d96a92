/** Defaults and validates CronJobs [k8s batch/v1]. */

import { canonicalZone } from '../../../../base/canonical-zone.ts'
import type { Strategy } from '../../registry/resource-definition.ts'
import { scheduleFault } from '../cron-schedule.ts'
import { ensureFields, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { matching } from '../validation/syntax.ts'
import { validateJobSpec } from './job/spec.ts'
import { defaultJobTemplate } from './job/strategy.ts'

export const cronJobStrategy: Strategy = {
  defaults(cronJob) {
    const spec = ensureFields(cronJob, 'spec')
    setDefault(spec, 'concurrencyPolicy', 'Allow')
    setDefault(spec, 'suspend', false)
    setDefault(spec, 'successfulJobsHistoryLimit', 3)
    setDefault(spec, 'failedJobsHistoryLimit', 1)
    defaultJobTemplate(ensureFields(ensureFields(spec, 'jobTemplate'), 'spec'))
  },
  validate(cronJob) {
    const spec = cronJob.get('spec')
    spec.get('schedule').required()?.ifSet(validateSchedule)
    spec.get('timeZone').ifSet(validateTimeZone)
    spec.get('concurrencyPolicy').oneOf('Allow', 'Forbid', 'Replace')
    spec.notNegative('startingDeadlineSeconds', 'successfulJobsHistoryLimit', 'failedJobsHistoryLimit')
    validateJobSpec(spec.get('jobTemplate.spec'))
    validateGeneratedSelector(spec.get('jobTemplate.spec'))
    // A Job's name has at most 63 characters, and the CronJob controller appends 11 to the CronJob's name.
    cronJob.get('metadata.name').is(matching([/^.{0,52}$/s, 'must be no more than 52 characters']))
  },
}

function validateGeneratedSelector(spec: Field): void {
  spec.get('selector').ifSet((selector) => selector.invalid('`selector` will be auto-generated'))
  if (spec.get('manualSelector').value === true) spec.get('manualSelector').oneOf('nil', 'false')
}

function validateSchedule(schedule: Field): void {
  const fault = schedule.text.includes('TZ')
    ? 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead'
    : scheduleFault(schedule.text)
  if (fault !== undefined) schedule.invalid(fault)
}

const NO_ZONES = new Map([
  ['', 'timeZone must be nil or non-empty string'],
  ['local', 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'],
])

function validateTimeZone(zone: Field): void {
  const canonical = canonicalZone(zone.text)
  const detail = NO_ZONES.get(zone.text.toLowerCase()) ?? `unknown time zone ${zone.text}`
  if (canonical === undefined) zone.invalid(detail)
  else if (isMisspelt(zone.text, canonical)) zone.onWrite.invalid(detail)
}

/**
 * Guesses from its spelling whether a time zone is missing from the IANA database. Intl accepts more than that
 * database: offsets, abbreviations and any letter case. Intl's list of zones cannot decide either, because it omits the
 * database's aliases.
 */
function isMisspelt(zone: string, canonical: string): boolean {
  if (/^(CET|EET|EST|GMT|HST|MET|MST|PRC|ROC|ROK|UCT|UTC|WET)$/.test(zone)) return false
  if (canonical !== zone && canonical.toLowerCase() === zone.toLowerCase()) return true
  return /(^|\/)[^A-Z]|[A-Z]{5}|^[A-Za-z]{3}$|^SystemV/.test(zone)
}
