/** The parts of a pod's spec that only a subresource may change: `ephemeralcontainers` (kubectl debug) and `resize`. */
import type { SpecPart } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import { at, type Fields, listAt, textAt } from '../fields.ts'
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
  validateUpdate: (pod, old) =>
    qosClass(pod) === qosClass(old)
      ? []
      : [invalidError('spec', qosClass(old), 'Pod QOS Class may not change as a result of resizing')],
}

export const POD_PARTS = { ephemeralcontainers, resize }
