/** Defines the parts of a pod that the Pod Security checks read, and the helpers with which the checks word their messages. */
import type * as k8s from '../../api/builtin/generated/types.ts'

export const PREFIX = 'pod-security.kubernetes.io/'

export type SecurityContext = k8s.SecurityContext & k8s.PodSecurityContext
export type Container = k8s.Container
export type PodSpec = Partial<k8s.PodSpec>

/** A pod or a pod template. */
export interface Pod {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: PodSpec
}

export interface Subject {
  readonly annotations: Readonly<Record<string, string>>
  readonly spec: PodSpec
  readonly containers: readonly Container[]
  /** The Kubernetes minor version whose standard applies, or Infinity for `latest`. */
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
  /** The names of the containers that have a forbidden value. */
  readonly names: readonly string[]
  /** The offenders as a phrase for the message, such as `pod and container "a"`. It is empty if there are none. */
  readonly who: string
  readonly values: readonly string[]
}

/** Finds the containers that violate a check. `forbidden` returns the values in one container that are not allowed. */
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

/**
 * Finds the violations in the security contexts of the pod and its containers. `forbidden` returns the values in one
 * context that are not allowed.
 */
export function inContexts(pod: Subject, forbidden: (context: SecurityContext) => readonly string[]): Offences {
  const own = forbidden(pod.spec.securityContext ?? {})
  const { names, who, values } = inContainers(pod, ({ securityContext }) => forbidden(securityContext ?? {}))
  return { names, who: both(own.length === 0 ? '' : 'pod', who), values: distinct([...own, ...values]) }
}

export const both = (left: string, right: string): string => [left, right].filter((text) => text !== '').join(' and ')

/**
 * Turns a boolean into the list of forbidden values that `inContainers` and `inContexts` expect, for a check whose
 * message shows no value.
 */
export const when = (isForbidden: boolean): string[] => (isForbidden ? [''] : [])

/** Returns a violation that says that the offenders in `who` break `rule`, or undefined if `who` is empty. */
export function unless(who: string, reason: string, rule: string): Violation | undefined {
  return who === '' ? undefined : [reason, `${who} ${rule}`]
}
