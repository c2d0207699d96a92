/** Small admission plugins that add a finalizer or a taint to new objects. */
import { ensureFields, listAt, textAt } from '../builtin/fields.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { cloneJson } from '../schema/json.ts'
import type { AdmissionHost, Mutation, Plugin } from './plugin.ts'

/** Returns a plugin that lets `edit` change a copy of the object. */
export function editing(edit: (object: StoredObject, request: Mutation) => void): Plugin {
  return {
    mutate(request) {
      if (request.object === undefined) return
      const object = cloneJson(request.object)
      edit(object, request)
      request.replace(object)
    },
  }
}

const SHORT_NAMES: Readonly<Record<string, string>> = {
  PersistentVolume: 'pv',
  PersistentVolumeClaim: 'pvc',
  VolumeAttributesClass: 'vac',
}

export const storageProtection = ({ core }: AdmissionHost): Plugin =>
  editing(({ kind, metadata }) => {
    // While the built-in controllers run, a VolumeAttributesClass gets no finalizer. None of them would remove it, so a
    // client that deletes the class would wait forever.
    if (kind === 'VolumeAttributesClass' && core.controllers !== false) return
    metadata.finalizers = [
      ...new Set([...(metadata.finalizers ?? []), `kubernetes.io/${SHORT_NAMES[kind]}-protection`]),
    ]
  })

export const nodeTaint = editing((node) => {
  const notReady = { key: 'node.kubernetes.io/not-ready', effect: 'NoSchedule' }
  const taints = listAt(node, 'spec.taints')
  if (!taints.some((taint) => textAt(taint, 'key') === notReady.key && textAt(taint, 'effect') === notReady.effect))
    ensureFields(node, 'spec')['taints'] = [...taints, notReady]
})
