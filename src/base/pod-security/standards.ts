/**
 * Reads the Pod Security levels from a namespace's labels and finds a pod's violations of them, as Kubernetes' Pod
 * Security Admission does.
 */
import { BASELINE } from './baseline.ts'
import { containersOf, type Pod, PREFIX, type Violation } from './pod.ts'
import { restrictedChecks } from './restricted.ts'

/** The Pod Security levels, from the weakest to the strictest. */
export const LEVELS = ['privileged', 'baseline', 'restricted']
export const VERSION = /^(latest|v1\.(0|[1-9]\d*))$/
export const MODES = ['enforce', 'audit', 'warn'] as const

export interface Standard {
  readonly level: string
  /** The version of the standard: `latest`, or a Kubernetes minor version such as `v1.34`. */
  readonly version: string
}

export const nameOf = ({ level, version }: Standard): string => `${level}:${version}`
export const isStricter = (left: Standard, right: Standard): boolean =>
  LEVELS.indexOf(left.level) > LEVELS.indexOf(right.level)

export function standardsOf(labels: Readonly<Record<string, string>> = {}): Record<(typeof MODES)[number], Standard> {
  const read = (mode: string, ifInvalid: string): Standard => {
    const { [`${PREFIX}${mode}`]: level = 'privileged', [`${PREFIX}${mode}-version`]: version = '' } = labels
    return { level: LEVELS.includes(level) ? level : ifInvalid, version: VERSION.test(version) ? version : 'latest' }
  }
  const enforce = read('enforce', 'restricted')
  const audit = read('audit', 'privileged')
  const warn = read('warn', 'privileged')
  if (`${PREFIX}warn` in labels || enforce.level !== labels[`${PREFIX}enforce`]) return { enforce, audit, warn }
  // If the namespace has no `warn` label, `warn` uses the level of `enforce`, so that a workload whose pods will be
  // refused gets a warning.
  const { version } = `${PREFIX}warn-version` in labels ? warn : enforce
  return { enforce, audit, warn: { level: enforce.level, version } }
}

export function violationsOf({ metadata, spec = {} }: Pod, { level, version }: Standard): Violation[] {
  if (level === 'privileged') return []
  const minor = version === 'latest' ? Number.POSITIVE_INFINITY : Number(version.slice('v1.'.length))
  const subject = { annotations: metadata?.annotations ?? {}, spec, containers: containersOf(spec), minor }
  const checks = level === 'baseline' ? BASELINE : restrictedChecks(minor)
  return checks.map((check) => check(subject)).filter((violation) => violation !== undefined)
}

export function describeViolations(pod: Pod, standard: Standard): string | undefined {
  const found = violationsOf(pod, standard).map(([reason, detail]) => `${reason} (${detail})`)
  return found.length === 0 ? undefined : `PodSecurity "${nameOf(standard)}": ${found.join(', ')}`
}
