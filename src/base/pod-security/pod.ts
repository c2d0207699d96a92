/** What the Pod Security Standards look at, and the wording that their checks share. */
import type * as k8s from '../../api/builtin/generated/types.ts'

export const PREFIX = 'pod-security.kubernetes.io/'

export type SecurityContext = k8s.SecurityContext & k8s.PodSecurityContext
export type Container = k8s.Container
export type PodSpec = Partial<k8s.PodSpec>

/** A pod, or the template of one. */
export interface Pod {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: PodSpec
}

export interface Subject {
  readonly annotations: Readonly<Record<string, string>>
  readonly spec: PodSpec
  readonly containers: readonly Container[]
  /** The minor version of the standard; infinite for `latest`. */
  readonly minor: number
}

export type Violation = readonly [reason: string, detail: string]
export type Check = (pod: Subject) => Violation | undefined

export function containersOf({ initContainers = [], containers = [], ephemeralContainers = [] }: PodSpec): Container[] {
  return [...initContainers, ...containers, ...ephemeralContainers]
}

export const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].sort()
export const quoted = (texts: readonly string[]): string => `"${texts.join('", "')}"`
export const nounFor = (noun: string, { length }: readonly unknown[]): string => (length === 1 ? noun : `${noun}s`)
export const useFor = ({ length }: readonly unknown[]): string => (length === 1 ? 'uses' : 'use')

/** Returns `container "a"` or `containers "a", "b"`. */
export function named(noun: string, names: readonly string[]): string {
  return `${nounFor(noun, names)} ${quoted(names)}`
}

export interface Offences {
  /** The containers that have a forbidden value. */
  readonly names: readonly string[]
  /** Those containers, and the pod if it has such a value, in words. Empty if there are none. */
  readonly who: string
  readonly values: readonly string[]
}

/** `forbidden` returns the values that a container must not have. */
export function inContainers(
  { containers }: Subject,
  forbidden: (container: Container) => readonly string[],
): Offences {
  const names = containers.filter((container) => forbidden(container).length > 0).map(({ name }) => name)
  return {
    names,
    who: names.length === 0 ? '' : named('container', names),
    values: distinct(containers.flatMap(forbidden)),
  }
}

/** Looks at the security contexts of the pod and of its containers. */
export function inContexts(pod: Subject, forbidden: (context: SecurityContext) => readonly string[]): Offences {
  const own = forbidden(pod.spec.securityContext ?? {})
  const { names, who, values } = inContainers(pod, ({ securityContext }) => forbidden(securityContext ?? {}))
  return { names, who: both(own.length === 0 ? '' : 'pod', who), values: distinct([...own, ...values]) }
}

export const both = (left: string, right: string): string => [left, right].filter((text) => text !== '').join(' and ')

/** For a setting whose value the message does not show. */
export const when = (isForbidden: boolean): string[] => (isForbidden ? [''] : [])

/** Returns no violation if nobody offends. */
export function unless(who: string, reason: string, rule: string): Violation | undefined {
  return who === '' ? undefined : [reason, `${who} ${rule}`]
}
