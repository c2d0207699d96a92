/** Messages of the host name its own objects. A guest's user knows them by other names. */
import type { Pod } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import { type HostPlace, hostName } from './names.ts'
import { referencesOf } from './pod-model.ts'

const isPod = (object: KubeObject): object is Pod => Array.isArray((object as Partial<Pod>).spec?.containers)

/** Replaces the host's names of the object, of its namespace, and of what it refers to. */
export function inGuestWords(message: string, about: KubeObject, place: HostPlace): string {
  const { namespace = '', name } = about.metadata
  const names = [name, ...(isPod(about) ? Object.values(referencesOf(about)).flat() : [])]
  const words = new Map([[place.namespace, namespace], ...names.map((one) => [hostName(namespace, one), one] as const)])
  return message.replaceAll(/[a-z0-9-]+/g, (word) => words.get(word) ?? word)
}
