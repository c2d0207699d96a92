/** A case is a correct set of objects, and the same set with one thing changed. `$ID` and `$NODE` are filled in when it is played. */
import type { Container, PodSpec } from '../../../src/api/builtin/pod.ts'

export interface Manifest {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly labels?: Record<string, string> }
  readonly [field: string]: unknown
}

/** The pod `subject` is judged. The other objects are created before it, in their order. */
export interface Workload {
  readonly objects?: readonly Manifest[]
  readonly spec?: Partial<PodSpec>
}

export interface Case {
  readonly name: string
  readonly correct: Workload
  readonly changed: Workload
}

/** Each case gets another port in its place. */
export const HOST_PORT = 20_000
export const IMAGE = 'busybox:1.35'

export const container = (name: string, fields: Partial<Container> = {}): Container => ({
  name,
  image: IMAGE,
  command: ['sleep', '3600'],
  ...fields,
})

export const object = (kind: string, name: string, fields: object = {}): Manifest => ({
  kind,
  metadata: { name },
  ...fields,
})

export const pod = (name: string, spec: Partial<PodSpec> = {}): Manifest => ({
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: { terminationGracePeriodSeconds: 0, containers: [container('main')], ...spec },
})

/** Returns a case for each change. A change replaces the fields that it has. */
export const variants = <T extends object>(title: string, correct: T, changes: Readonly<Record<string, Partial<T>>>) =>
  Object.entries(changes).map(([name, change]) => ({
    name: `${title}: ${name}`,
    correct,
    changed: { ...correct, ...change },
  }))
