/**
 * Makes the Downward API report the guest pod's name, namespace, labels and annotations. The host's kubelet would
 * otherwise report those of the host pod.
 */
import type { Pod } from '../../api/builtin/pod.ts'
import { hashedName, syncerKey } from './names.ts'
import { fileSourcesOf } from './pod-model.ts'

const SUBSCRIPT = /^metadata\.(labels|annotations)\['(.*)'\]$/

/**
 * Returns the guest's value for a Downward API field path. Returns undefined for the fields that are the same on the
 * host, such as the node name and the IP addresses.
 */
export function guestField(pod: Pod, path: string): string | undefined {
  const { name, namespace = '', uid, labels = {}, annotations = {} } = pod.metadata
  const [, map, key = ''] = SUBSCRIPT.exec(path) ?? []
  if (map !== undefined) return new Map(Object.entries(map === 'labels' ? labels : annotations)).get(key) ?? ''
  if (path === 'metadata.labels') return asLines(labels)
  if (path === 'metadata.annotations') return asLines(annotations)
  const { serviceAccountName = 'default' } = pod.spec
  return new Map([
    ['metadata.name', name],
    ['metadata.namespace', namespace],
    ['metadata.uid', uid],
    ['spec.serviceAccountName', serviceAccountName],
  ]).get(path)
}

const asLines = (map: Readonly<Record<string, string>>): string =>
  Object.keys(map)
    .sort()
    .map((key) => `${key}=${JSON.stringify(map[key])}`)
    .join('\n')

export const fieldAnnotation = (path: string): string => syncerKey(hashedName('field', path))

export const hostFieldRef = (path: string) => ({ fieldPath: `metadata.annotations['${fieldAnnotation(path)}']` })

/**
 * Returns the paths of the labels and annotations that the pod's environment variables refer to. Their values can
 * change, and a container reads them again each time it starts.
 */
export function changingVariables({ spec: { containers, initContainers = [] } }: Pod): string[] {
  const variables = [...containers, ...initContainers].flatMap(({ env = [] }) => env)
  return variables
    .flatMap(({ valueFrom }) => valueFrom?.fieldRef?.fieldPath ?? [])
    .filter((path) => SUBSCRIPT.test(path))
}

/**
 * Returns the annotations that carry the guest's Downward API values on the host pod. Volumes and variables read these
 * annotations, and so follow changes of the guest's pod.
 */
export function fieldAnnotations(pod: Pod): Record<string, string> {
  const items = fileSourcesOf(pod.spec).flatMap(({ downwardAPI }) => downwardAPI?.items ?? [])
  const paths = [...items.flatMap(({ fieldRef }) => fieldRef?.fieldPath ?? []), ...changingVariables(pod)]
  return Object.fromEntries(paths.map((path) => [fieldAnnotation(path), guestField(pod, path) ?? '']))
}
