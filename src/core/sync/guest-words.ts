/** Rewrites the host cluster's messages so that they use the names by which the guest's user knows the objects. */
import type { Pod } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import { type HostPlace, hostName } from './names.ts'
import { referencesOf } from './pod-model.ts'

const isPod = (object: KubeObject): object is Pod => Array.isArray((object as Partial<Pod>).spec?.containers)

/**
 * Replaces the host's names in the message with the guest's. It covers the object, its namespace, and for a pod the
 * objects that the pod refers to.
 */
export function inGuestWords(message: string, about: KubeObject, place: HostPlace): string {
  const { namespace = '', name } = about.metadata
  const names = [name, ...(isPod(about) ? Object.values(referencesOf(about)).flat() : [])]
  const words = new Map([[place.namespace, namespace], ...names.map((one) => [hostName(namespace, one), one] as const)])
  return message.replaceAll(/[a-z0-9-]+/g, (word) => words.get(word) ?? word)
}
