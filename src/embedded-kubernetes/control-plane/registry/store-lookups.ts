/** Lets the write strategies of built-in kinds look up other objects in the store. */
import { at, listAt } from '../builtin/fields.ts'
import type { PriorityClasses, PriorityOfClass } from '../builtin/priority-classes.ts'
import type { AddressLookup, ServiceRange } from '../builtin/service-addresses.ts'
import { keyOf } from '../store/entry.ts'
import type { Store } from '../store/store.ts'
import type { StoredObject } from './resource-definition.ts'

/** Returns a lookup of the cluster IPs and node ports that other stored Services already use. */
export function serviceAddresses(store: Store, range?: ServiceRange): AddressLookup {
  return ({ namespace, name }) => {
    const self = keyOf(namespace, name)
    const taken = new Set<unknown>()
    for (const { key, object } of store.collection('services').entries()) {
      if (key === self) continue
      taken.add(at(object, 'spec.clusterIP')).add(at(object, 'spec.healthCheckNodePort'))
      for (const port of listAt(object, 'spec.ports')) taken.add(at(port, 'nodePort'))
    }
    return { range, isClusterIpTaken: (address) => taken.has(address), isNodePortTaken: (port) => taken.has(port) }
  }
}

export const PRIORITY_CLASSES = 'priorityclasses.scheduling.k8s.io'

export function priorityClasses(store: Store): PriorityClasses {
  return {
    find: (name) => {
      const entry = store.get(PRIORITY_CLASSES, name)
      return entry === undefined ? undefined : priorityOf(entry.object)
    },
    globalDefault: () => {
      const classes = [...store.collection(PRIORITY_CLASSES).entries('')].map(({ object }) => object)
      // If several classes are the global default, the lowest priority wins `[k8s]`.
      return classes
        .filter((one) => one['globalDefault'] === true)
        .map(priorityOf)
        .sort((left, right) => left.value - right.value)[0]
    },
  }
}

function priorityOf({ metadata, value, preemptionPolicy }: StoredObject): PriorityOfClass {
  return {
    name: metadata.name,
    value: typeof value === 'number' ? value : 0,
    preemptionPolicy: typeof preemptionPolicy === 'string' ? preemptionPolicy : 'PreemptLowerPriority',
  }
}
