/** The admission plugin LimitRanger. It applies the LimitRanges of a namespace in the order of their names. */
import { forbidden } from '../../errors.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import { cloneJson } from '../../schema/json.ts'
import type { AdmissionHost, Change, Plugin } from '../plugin.ts'
import { violationsOf } from './bounds.ts'
import { applyDefaults } from './defaults.ts'

export function createLimitRanger({ core }: AdmissionHost): Plugin {
  const rangesFor = (change: Change): StoredObject[] =>
    isLimited(change)
      ? [...core.store.collection('limitranges').entries(`${change.namespace}/`)].map(({ object }) => object)
      : []
  return {
    mutate(request) {
      const ranges = rangesFor(request)
      if (ranges.length === 0 || request.object?.kind !== 'Pod') return
      const pod = cloneJson(request.object)
      if (ranges.filter((range) => applyDefaults(range, pod)).length > 0) request.replace(pod)
    },
    validate(request) {
      const { definition, object } = request
      if (object === undefined) return
      const found = rangesFor(request)
        .map((range) => violationsOf(range, object))
        .find(({ length }) => length > 0)
      if (found === undefined) return
      const text = found.join(', ')
      throw forbidden(definition, object.metadata.name, found.length > 1 ? `[${text}]` : text)
    },
  }
}

/** Reports whether LimitRanges apply to the change. An object that is being deleted is exempt, so that its finalizers can be removed. */
function isLimited({ definition, operation, subresource, oldObject }: Change): boolean {
  if (definition.group !== '' || oldObject?.metadata.deletionTimestamp !== undefined) return false
  if (definition.plural === 'persistentvolumeclaims') return subresource === '' && operation !== 'DELETE'
  return definition.plural === 'pods' && subresource === (operation === 'CREATE' ? '' : 'resize')
}
