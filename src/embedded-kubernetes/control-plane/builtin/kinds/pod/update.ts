/** Validates updates of a pod's spec, most of which is immutable. */

import { cloneJson, equalJson } from '../../../schema/json.ts'
import { at, except, type Fields, fieldsAt, isFields, listAt } from '../../fields.ts'
import type { Field } from '../../validation/field.ts'

const UPDATABLE = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
]

export function validateSpecUpdate(pod: Field, old: Field): void {
  const spec = pod.get('spec')
  const before = old.get('spec')
  const resized = ['containers', 'initContainers'].find((list) => spec.items(list).length !== before.items(list).length)
  if (resized !== undefined) {
    spec.get(resized).refuse('pod updates may not add or remove containers')
    return
  }
  const deadline = spec.get('activeDeadlineSeconds')
  const oldDeadline = before.get('activeDeadlineSeconds')
  if (oldDeadline.isSet && !deadline.isSet)
    deadline.invalid('must not update from a positive integer to nil value', null)
  deadline.atMost(oldDeadline.number, 'must be less than or equal to previous value')
  const tolerations = fixedTolerations(spec)
  if (!fixedTolerations(before).every((one) => tolerations.some((other) => equalJson(one, other))))
    spec.get('tolerations').refuse('existing toleration can not be modified except its tolerationSeconds')
  validateGated(pod, old)
  if (!equalJson(withOldUpdatables(fieldsAt(pod.value, 'spec'), fieldsAt(old.value, 'spec')), before.value))
    spec.refuse(`pod updates may not change fields other than ${UPDATABLE.join(',')}\n`)
}

const fixedTolerations = (spec: Field): Fields[] =>
  spec.items('tolerations').map(({ value }) => except(value, 'tolerationSeconds'))

/** Returns the new spec with all mutable fields reset to their old values. Any remaining difference is forbidden. */
function withOldUpdatables(next: Fields, previous: Fields): Fields {
  const spec = cloneJson(next)
  for (const list of ['containers', 'initContainers']) {
    const before = listAt(previous, list)
    for (const [index, container] of listAt(spec, list).entries()) {
      if (isFields(container)) copyFields(container, before[index], ['image'])
    }
  }
  copyFields(spec, previous, ['activeDeadlineSeconds', 'tolerations', 'schedulingGates', ...whileGated(next, previous)])
  return spec
}

/**
 * Returns the extra spec fields that an update may change while the pod has scheduling gates: `nodeSelector`, and
 * `affinity` if only its node affinity differs.
 */
function whileGated(next: Fields, previous: Fields): string[] {
  if (listAt(previous, 'schedulingGates').length === 0) return []
  const [after, before] = [next, previous].map((spec) => except(spec['affinity'], 'nodeAffinity'))
  return equalJson(after, before) ? ['nodeSelector', 'affinity'] : ['nodeSelector']
}

export function copyFields(target: Fields, source: unknown, names: readonly string[]): void {
  for (const name of names) {
    const value = at(source, name)
    if (value === undefined) delete target[name]
    else target[name] = value
  }
}

const NODE_TERMS = 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms'

/** Checks that an update adds no scheduling gate, and that it only narrows the node selector and node affinity of a gated pod. */
function validateGated(pod: Field, old: Field): void {
  const gatesOf = (owner: Field) => owner.items('spec.schedulingGates').map((gate) => gate.get('name'))
  const known = new Set(gatesOf(old).map(({ text }) => text))
  for (const gate of gatesOf(pod))
    if (!known.has(gate.text)) gate.refuse(`only deletion is allowed, but found new scheduling gate '${gate.text}'`)
  if (known.size === 0) return
  const selector = pod.get('spec.nodeSelector')
  const before = old.get('spec.nodeSelector')
  if (before.keys().some((key) => selector.entry(key).value !== before.entry(key).value))
    selector.invalid('only additions to spec.nodeSelector are allowed (no mutations or deletions)')
  const terms = pod.items(NODE_TERMS)
  const oldTerms = old.items(NODE_TERMS)
  if (oldTerms.length > 0 && terms.length !== oldTerms.length)
    pod.get(NODE_TERMS).invalid('no additions/deletions to non-empty NodeSelectorTerms list are allowed')
  else
    terms
      .find((term, index) => !extendsTerm(term.value, oldTerms[index]?.value))
      ?.invalid('only additions are allowed (no mutations or deletions)')
}

const extendsTerm = (term: unknown, old: unknown): boolean =>
  ['matchExpressions', 'matchFields'].every((list) =>
    listAt(old, list).every((requirement, index) => equalJson(requirement, listAt(term, list)[index])),
  )
