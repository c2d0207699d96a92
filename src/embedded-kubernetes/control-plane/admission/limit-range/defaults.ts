/** The default requests and limits that a LimitRange gives to containers `[k8s LimitRanger]`. */
import { ensureFields, type Fields, fieldsAt, isFields, listAt, textAt } from '../../builtin/fields.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'

const ANNOTATION = 'kubernetes.io/limit-ranger'

const CONTAINERS = [
  ['spec.containers', 'container'],
  ['spec.initContainers', 'init container'],
] as const

const DEFAULTS = [
  ['defaultRequest', 'requests', 'request'],
  ['default', 'limits', 'limit'],
] as const

/** Gives the containers of `pod` the default requests and limits of `range`, in place. Returns true if it set any. */
export function applyDefaults(range: StoredObject, pod: StoredObject): boolean {
  const item = listAt(range, 'spec.limits').find((one) => textAt(one, 'type') === 'Container')
  const changes = CONTAINERS.flatMap(([path, noun]) =>
    listAt(pod, path)
      .filter(isFields)
      .flatMap((container) => fill(container, item).map((what) => `${what} for ${noun} ${textAt(container, 'name')}`)),
  )
  if (changes.length === 0) return false
  pod.metadata.annotations = {
    ...pod.metadata.annotations,
    [ANNOTATION]: `LimitRanger plugin set: ${changes.join('; ')}`,
  }
  return true
}

/**
 * Sets the requests and limits that `container` lacks from the LimitRange item. Returns descriptions of what it set,
 * such as `cpu, memory request`.
 */
function fill(container: Fields, item: unknown): string[] {
  return DEFAULTS.flatMap(([source, side, noun]) => {
    const defaults = fieldsAt(item, source)
    const given = fieldsAt(container, `resources.${side}`)
    const missing = Object.keys(defaults).filter((name) => !Object.hasOwn(given, name))
    if (missing.length === 0) return []
    ensureFields(container, 'resources')[side] = { ...defaults, ...given }
    return [`${missing.sort().join(', ')} ${noun}`]
  })
}
