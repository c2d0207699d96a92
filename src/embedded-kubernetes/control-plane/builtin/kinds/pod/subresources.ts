/** Defines the parts of a pod's spec that only a subresource may change: `ephemeralcontainers` (kubectl debug) and `resize`. */

import type { SpecPart } from '../../../registry/resource-definition.ts'
import { equalJson } from '../../../schema/json.ts'
import { except, listAt, textAt } from '../../fields.ts'
import type { Field } from '../../validation/field.ts'
import { containersOf } from './defaults.ts'
import { qosClass } from './qos-class.ts'
import { copyFields } from './update.ts'

const byName = (containers: readonly unknown[]) =>
  new Map(containers.map((container) => [textAt(container, 'name'), container]))

const ephemeralcontainers: SpecPart = {
  take: (spec, sent) => copyFields(spec, sent, ['ephemeralContainers']),
  validateUpdate(pod, old) {
    const list = pod.get('spec.ephemeralContainers')
    const now = byName(listAt(pod.value, list.path))
    for (const [name, before] of byName(listAt(old.value, list.path)))
      if (!equalJson(now.get(name), before))
        list.refuse(`existing ephemeral containers "${name}" may not be ${now.has(name) ? 'changed' : 'removed'}\n`)
  },
}

const resize: SpecPart = {
  take(spec, sent) {
    const wanted = byName(containersOf(sent))
    for (const container of containersOf(spec))
      copyFields(container, wanted.get(textAt(container, 'name')) ?? container, ['resources', 'resizePolicy'])
  },
  validateUpdate(pod, old) {
    const spec = pod.get('spec')
    if (qosClass(pod.value) !== qosClass(old.value))
      spec.with(qosClass(old.value)).invalid('Pod QOS Class may not change as a result of resizing')
    const before = old.items('spec.containers', 'spec.initContainers')
    for (const [index, container] of spec.items('containers', 'initContainers').entries())
      validateResize(container, before[index] ?? container, spec)
  },
}

function validateResize(container: Field, old: Field, spec: Field): void {
  for (const side of ['requests', 'limits']) {
    const after = container.get('resources').get(side)
    const before = old.get('resources').get(side)
    if (before.keys().some((name) => !after.entry(name).isSet)) after.refuse(`resource ${side} cannot be removed`)
  }
  const fixed = (one: Field) => [
    one.get('resizePolicy').value,
    ...['resources.requests', 'resources.limits'].map((side) => except(one.get(side).value, 'cpu', 'memory')),
  ]
  if (!equalJson(fixed(container), fixed(old))) spec.refuse('only cpu and memory resources are mutable')
}

export const POD_PARTS = { ephemeralcontainers, resize }
