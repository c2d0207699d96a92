/** Sets a pod's priority from its PriorityClass, as the Priority admission plugin does `[k8s]`. */
import { forbidden } from '../errors.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { own } from '../schema/json.ts'
import { ensureFields, type Fields, setDefault, textAt } from './fields.ts'

export interface PriorityOfClass {
  readonly name: string
  readonly value: number
  readonly preemptionPolicy: string
}

export interface PriorityClasses {
  find(name: string): PriorityOfClass | undefined
  /** Returns the priority for pods without a `priorityClassName`. */
  globalDefault(): PriorityOfClass | undefined
}

export const NO_CLASSES: PriorityClasses = { find: () => undefined, globalDefault: () => undefined }

export const SYSTEM_PRIORITIES: Readonly<Record<string, number>> = {
  'system-cluster-critical': 2_000_000_000,
  'system-node-critical': 2_000_001_000,
}

const PLAIN: PriorityOfClass = { name: '', value: 0, preemptionPolicy: 'PreemptLowerPriority' }

/**
 * Sets a pod's `priority` and `preemptionPolicy` from its PriorityClass, or from the default class if it names none.
 * @throws ApiError 403 if the class does not exist, or if the pod sets other values than the class.
 */
export function admitPriority(pod: StoredObject, classes: PriorityClasses): void {
  const spec = ensureFields(pod, 'spec')
  const name = textAt(spec, 'priorityClassName')
  const found = name === '' ? (classes.globalDefault() ?? PLAIN) : (systemClass(name) ?? classes.find(name))
  if (found === undefined) {
    throw forbidden({ group: '', plural: 'pods' }, pod.metadata.name, `no PriorityClass with name ${name} was found`)
  }
  const conflict = conflictOf(spec, found)
  if (conflict !== undefined) throw forbidden({ group: '', plural: 'pods' }, pod.metadata.name, conflict)
  if (found.name !== '') spec['priorityClassName'] = found.name
  setDefault(spec, 'priority', found.value)
  setDefault(spec, 'preemptionPolicy', found.preemptionPolicy)
}

function conflictOf(spec: Fields, { value, preemptionPolicy }: PriorityOfClass): string | undefined {
  const { priority = value, preemptionPolicy: policy = preemptionPolicy } = spec
  const problem = (what: string, computed: unknown) =>
    `the ${what} must not be provided in pod spec; priority admission controller computed ${computed} from the given PriorityClass name`
  if (priority !== value) return problem(`integer value of priority (${priority})`, value)
  return policy === preemptionPolicy
    ? undefined
    : problem(`string value of PreemptionPolicy (${policy})`, preemptionPolicy)
}

function systemClass(name: string): PriorityOfClass | undefined {
  const value = own(SYSTEM_PRIORITIES, name)
  return value === undefined ? undefined : { ...PLAIN, name, value }
}
