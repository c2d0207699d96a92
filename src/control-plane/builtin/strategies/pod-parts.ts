/** The parts of a pod's spec that only a subresource may change: `ephemeralcontainers` (kubectl debug) and `resize`. */

import type { SpecPart } from '../../registry/resource-definition.ts'
import { forbiddenError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import { at, except, type Fields, listAt, textAt } from '../fields.ts'
import { comparing, type Field } from '../validation/field.ts'
import { containersOf } from './pod-spec-defaults.ts'
import { qosClass } from './qos-class.ts'

const byName = (containers: readonly unknown[]) =>
  new Map(containers.map((container) => [textAt(container, 'name'), container]))

function copyField(target: Fields, source: unknown, name: string): void {
  target[name] = at(source, name)
  if (target[name] === undefined) delete target[name]
}

const ephemeralcontainers: SpecPart = {
  take: (spec, sent) => copyField(spec, sent, 'ephemeralContainers'),
  validateUpdate(pod, old) {
    const field = 'spec.ephemeralContainers'
    const now = byName(listAt(pod, field))
    return [...byName(listAt(old, field))]
      .filter(([name, before]) => !equalJson(now.get(name), before))
      .map(([name]) =>
        forbiddenError(
          field,
          `existing ephemeral containers "${name}" may not be ${now.has(name) ? 'changed' : 'removed'}\n`,
        ),
      )
  },
}

const resize: SpecPart = {
  take(spec, sent) {
    const wanted = byName(containersOf(sent))
    for (const container of containersOf(spec)) {
      for (const name of ['resources', 'resizePolicy'])
        copyField(container, wanted.get(textAt(container, 'name')) ?? container, name)
    }
  },
  validateUpdate: comparing((pod, old) => {
    const spec = pod.get('spec')
    if (qosClass(pod.value) !== qosClass(old.value))
      spec.with(qosClass(old.value)).invalid('Pod QOS Class may not change as a result of resizing')
    const before = old.items('spec.containers', 'spec.initContainers')
    for (const [index, container] of spec.items('containers', 'initContainers').entries())
      validateResize(container, before[index] ?? container, spec)
  }),
}

function validateResize(container: Field, old: Field, spec: Field): void {
  for (const side of ['requests', 'limits']) {
    const [after, before] = [container.get('resources').get(side), old.get('resources').get(side)]
    if (before.keys().some((name) => !after.entry(name).isSet)) after.refuse(`resource ${side} cannot be removed`)
  }
  const fixed = (one: Field) => [
    one.get('resizePolicy').value,
    ...['resources.requests', 'resources.limits'].map((side) => except(one.get(side).value, 'cpu', 'memory')),
  ]
  if (!equalJson(fixed(container), fixed(old))) spec.refuse('only cpu and memory resources are mutable')
}

export const POD_PARTS = { ephemeralcontainers, resize }
