/** Pod Security admission: refuses pods, and warns about workloads, that violate the level of their namespace. */
import { plural } from '../../../../base/plural.ts'
import { containersOf, type Pod, PREFIX } from '../../../../base/pod-security/pod.ts'
import {
  describeViolations,
  isStricter,
  LEVELS,
  MODES,
  nameOf,
  type Standard,
  standardsOf,
  VERSION,
  violationsOf,
} from '../../../../base/pod-security/standards.ts'
import type { Steps } from '../../../../base/steps.ts'
import { at } from '../../builtin/fields.ts'
import { forbidden, invalid } from '../../errors.ts'
import { storageName } from '../../registry/kind-traits.ts'
import { invalidError, keyPath } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import type { Labels } from '../../selectors/label-selector.ts'
import { keyOf } from '../../store/entry.ts'
import type { Store } from '../../store/store.ts'
import { inTurns } from '../../turns.ts'
import type { AdmissionHost, AdmissionRequest, Plugin } from '../plugin.ts'
import { TEMPLATES } from './concerns.ts'

/** The maximum number of existing pods that are checked when a namespace's `enforce` level changes `[k8s]`. */
const MAX_CHECKED_PODS = 3000

export function podSecurity({ core: { store } }: AdmissionHost): Plugin {
  return {
    validate(request) {
      const resource = storageName(request.definition)
      if (resource === 'namespaces') return checkNamespace(store, request)
      const template = TEMPLATES.get(resource)
      const pod = (template === undefined ? request.object : at(request.object, template)) as Pod | undefined
      if (pod === undefined || (template === undefined && runsTheSame(pod, request.oldObject))) return undefined
      return checkPod(store, request, pod, template === undefined)
    },
  }
}

/**
 * Reports whether an update keeps the names and images of the pod's containers. Such an update is not checked, so that
 * labels and finalizers can still be changed on a pod that was created before its namespace got a stricter level.
 */
function runsTheSame(pod: Pod, old: Pod | undefined): boolean {
  const images = ({ spec = {} }: Pod): unknown => containersOf(spec).map(({ name, image }) => [name, image])
  return old !== undefined && equalJson(images(pod), images(old))
}

function checkPod(store: Store, request: AdmissionRequest, pod: Pod, isEnforced: boolean): void {
  const { enforce, audit, warn } = standardsOf(store.get('namespaces', request.namespace)?.object.metadata.labels)
  const audited = describeViolations(pod, audit)
  if (audited !== undefined) request.annotate(`${PREFIX}audit-violations`, `would violate ${audited}`)
  if (isEnforced) {
    request.annotate(`${PREFIX}enforce-policy`, nameOf(enforce))
    const refused = describeViolations(pod, enforce)
    if (refused !== undefined) throw forbidden(request.definition, request.name, `violates ${refused}`)
  }
  const warned = describeViolations(pod, warn)
  if (warned !== undefined) request.warn(`would violate ${warned}`)
}

async function checkNamespace(store: Store, request: AdmissionRequest): Promise<void> {
  const labels = request.object?.metadata.labels
  const oldLabels = request.oldObject?.metadata.labels
  const errors = labelErrors(labels)
  if (errors.length > 0 && !equalJson(errors, labelErrors(oldLabels))) throw invalid(request.kind, request.name, errors)
  const next = standardsOf(labels).enforce
  const old = standardsOf(oldLabels).enforce
  if (next.level === 'privileged' || (next.version === old.version && !isStricter(next, old))) return
  for (const warning of await inTurns(checkExistingPods(store, request.name, next))) request.warn(warning)
}

function* checkExistingPods(store: Store, namespace: string, standard: Standard): Steps<string[]> {
  const pods = [...store.collection('pods').entries(keyOf(namespace, ''))]
  const byReasons = new Map<string, { first: string; others: number }>()
  for (const { object } of pods.slice(0, MAX_CHECKED_PODS)) {
    const reasons = violationsOf(object, standard)
      .map(([reason]) => reason)
      .join(', ')
    const known = byReasons.get(reasons)
    if (known !== undefined) known.others += 1
    else if (reasons !== '') byReasons.set(reasons, { first: object.metadata.name, others: 0 })
    yield
  }
  const lines = [...byReasons].map(([reasons, { first, others }]) =>
    others === 0 ? `${first}: ${reasons}` : `${first} (and ${plural(others, 'other pod')}): ${reasons}`,
  )
  const partly = `new PodSecurity enforce level only checked against the first ${MAX_CHECKED_PODS} of ${pods.length} existing pods`
  const heading = `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${nameOf(standard)}"`
  return [...(pods.length > MAX_CHECKED_PODS ? [partly] : []), ...(lines.length > 0 ? [heading] : []), ...lines.sort()]
}

function labelErrors(labels: Labels = {}): FieldError[] {
  const check = (name: string, isValid: (value: string) => boolean, rule: string): FieldError[] => {
    const value = labels[`${PREFIX}${name}`]
    return value === undefined || isValid(value)
      ? []
      : [invalidError(keyPath('metadata.labels', `${PREFIX}${name}`), value, rule)]
  }
  return MODES.flatMap((mode) => [
    ...check(mode, (level) => LEVELS.includes(level), `must be one of ${LEVELS.join(', ')}`),
    ...check(`${mode}-version`, (version) => VERSION.test(version), 'must be "latest" or "v1.x"'),
  ])
}
