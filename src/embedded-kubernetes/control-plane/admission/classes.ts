/** The admission plugins that apply a StorageClass, an IngressClass, a PriorityClass or a RuntimeClass. */

import { quantityInBillionths } from '../../../base/quantity.ts'
import { at, ensureFields, type Fields, fieldsAt, listAt, textAt } from '../builtin/fields.ts'
import { forbidden } from '../errors.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { priorityClasses } from '../registry/store-lookups.ts'
import { equalJson, own } from '../schema/json.ts'
import type { Store } from '../store/store.ts'
import { editing } from './new-objects.ts'
import type { AdmissionHost, Plugin } from './plugin.ts'

/**
 * Describes how a default StorageClass is found and applied. `marker` is the annotation of a default class, `field` is
 * the spec field that names the class, and `legacy` is the annotation that named the class before `field` existed.
 */
const STORAGE = {
  resource: 'storageclasses.storage.k8s.io',
  marker: 'storageclass.kubernetes.io/is-default-class',
  field: 'storageClassName',
  legacy: 'volume.beta.kubernetes.io/storage-class',
}
const INGRESS = {
  resource: 'ingressclasses.networking.k8s.io',
  marker: 'ingressclass.kubernetes.io/is-default-class',
  field: 'ingressClassName',
  legacy: 'kubernetes.io/ingress.class',
}

export const defaultStorageClass = ({ core }: AdmissionHost): Plugin => defaultClass(core.store, STORAGE)
export const defaultIngressClass = ({ core }: AdmissionHost): Plugin => defaultClass(core.store, INGRESS)

/**
 * Returns a plugin that gives the default class to an object that names no class. If several classes are marked as the
 * default, the newest is used.
 */
function defaultClass(store: Store, { resource, marker, field, legacy }: typeof STORAGE): Plugin {
  return editing((object) => {
    const [newest] = [...store.collection(resource).entries()]
      .map((entry) => entry.object.metadata)
      .filter(({ annotations }) => annotations?.[marker] === 'true')
      .sort((left, right) => right.creationTimestamp.localeCompare(left.creationTimestamp))
    if (newest !== undefined && object.metadata.annotations?.[legacy] === undefined)
      ensureFields(object, 'spec')[field] ??= newest.name
  })
}

const NO_RESIZE =
  'only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize'

export function claimResize({ core: { store } }: AdmissionHost): Plugin {
  const sizeOf = (claim: unknown) => quantityInBillionths(textAt(claim, 'spec.resources.requests.storage')) ?? 0n
  return {
    validate({ definition, name, object, oldObject }) {
      if (sizeOf(object) <= sizeOf(oldObject)) return
      const className = oldObject?.metadata.annotations?.[STORAGE.legacy] ?? textAt(oldObject, 'spec.storageClassName')
      if (store.get(STORAGE.resource, className)?.object['allowVolumeExpansion'] !== true)
        throw forbidden(definition, name, NO_RESIZE)
    },
  }
}

export function oneDefaultPriority({ core: { store } }: AdmissionHost): Plugin {
  return {
    validate({ definition, name, oldObject }) {
      const other = priorityClasses(store).globalDefault()
      // A class that already is the global default may still be updated, because data stored by an earlier release can
      // contain several defaults.
      if (other !== undefined && oldObject?.['globalDefault'] !== true)
        throw forbidden(
          definition,
          name,
          `PriorityClass ${other.name} is already marked as default. Only one default can exist`,
        )
    },
  }
}

const NO_OVERHEAD = 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead'

export function runtimeClass({ core: { store } }: AdmissionHost): Plugin {
  return editing((pod, { definition, name }) => {
    const spec = ensureFields(pod, 'spec')
    const className = textAt(spec, 'runtimeClassName')
    const refusal = (why: string) => forbidden(definition, name || textAt(pod, 'metadata.generateName'), why)
    if (className === '') throw refusal(NO_OVERHEAD)
    const runtime = store.get('runtimeclasses.node.k8s.io', className)?.object
    if (runtime === undefined) throw refusal(`pod rejected: RuntimeClass "${className}" not found`)
    const conflict = conflictWith(runtime, spec)
    if (conflict !== undefined) throw refusal(conflict)
    const tolerations = listAt(spec, 'tolerations')
    const added = listAt(runtime, 'scheduling.tolerations').filter(
      (one) => !tolerations.some((other) => equalJson(one, other)),
    )
    spec['tolerations'] = [...tolerations, ...added]
    spec['nodeSelector'] = { ...fieldsAt(spec, 'nodeSelector'), ...fieldsAt(runtime, 'scheduling.nodeSelector') }
    spec['overhead'] = fieldsAt(runtime, 'overhead.podFixed')
  })
}

function conflictWith(runtime: StoredObject, spec: Fields): string | undefined {
  if (spec['overhead'] !== undefined && !equalJson(spec['overhead'], at(runtime, 'overhead.podFixed')))
    return "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead"
  for (const [key, value] of Object.entries(fieldsAt(runtime, 'scheduling.nodeSelector'))) {
    const asked = own(fieldsAt(spec, 'nodeSelector'), key) ?? value
    if (asked !== value)
      return `conflict: runtimeClass.scheduling.nodeSelector[${key}] = ${value}; pod.spec.nodeSelector[${key}] = ${asked}`
  }
  return undefined
}
