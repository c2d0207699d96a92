/** Returns a plugin that refuses to resize a pod to more CPU or memory than its node has allocatable. */
import { textAt } from '../builtin/fields.ts'
import { forbidden } from '../errors.ts'
import type { AdmissionHost, Plugin } from './plugin.ts'
import { podResources, resourcesAt } from './resource-list.ts'

export function podResize({ core: { store } }: AdmissionHost): Plugin {
  return {
    validate({ definition, name, object, oldObject }) {
      const nodeName = textAt(object, 'spec.nodeName')
      if (nodeName === '' || object?.metadata.generation === oldObject?.metadata.generation) return
      const node = store.get('nodes', nodeName)
      if (node === undefined) throw forbidden(definition, name, `node "${nodeName}" not found`)
      const requests = podResources(object, 'requests')
      const [lacking] =
        [...resourcesAt(node.object, 'status.allocatable')].find(
          ([resource, { amount }]) =>
            /^(cpu|memory)$/.test(resource) && (requests.get(resource)?.amount ?? 0n) > amount,
        ) ?? []
      if (lacking) throw forbidden(definition, name, `node didn't have enough allocatable resources: ${lacking}`)
    },
  }
}
