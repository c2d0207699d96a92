/**
 * Plans the writes that give the EndpointSlices of one Service or Endpoints object the wanted contents. A slice is
 * updated in place where possible, so that traffic is not interrupted.
 */
import { isDeepStrictEqual } from 'node:util'
import { ENDPOINT_SLICES, type EndpointSlice } from '../../../api/builtin/networking.ts'
import type { KubeObject, ResourceType } from '../../../api/resource.ts'
import type { Action } from '../engine/plan.ts'
import { ownerReferenceTo } from '../objects/pods.ts'

export type Content = Pick<EndpointSlice, 'addressType' | 'endpoints' | 'ports'>

interface Owner {
  readonly type: ResourceType
  readonly object: KubeObject
  readonly manager: string
  readonly labels: Readonly<Record<string, string>> | undefined
}

export function writeSlices(
  owner: Owner,
  slices: readonly EndpointSlice[],
  wanted: readonly Content[],
): Action<'EndpointSlice'>[] {
  const type = ENDPOINT_SLICES
  const { name, namespace = '' } = owner.object.metadata
  const labels = {
    ...owner.labels,
    'kubernetes.io/service-name': name,
    'endpointslice.kubernetes.io/managed-by': owner.manager,
  }
  const unused = slices.toSorted((left, right) => (left.metadata.name < right.metadata.name ? -1 : 1))
  const take = (fits: (slice: EndpointSlice) => boolean): EndpointSlice | undefined => {
    const at = unused.findIndex(fits)
    return at < 0 ? undefined : unused.splice(at, 1)[0]
  }
  const missing = wanted.filter((content) => !take((slice) => holds(slice, content, labels)))
  const writes = missing.map((content): Action<'EndpointSlice'> => {
    const slice = take(({ addressType }) => addressType === content.addressType)
    if (slice)
      return { kind: 'Replace', type, object: { ...slice, ...content, metadata: { ...slice.metadata, labels } } }
    const ownerReferences = [ownerReferenceTo(owner.type, owner.object)]
    return {
      kind: 'Create',
      type,
      object: { metadata: { generateName: `${name}-`, namespace, labels, ownerReferences }, ...content },
    }
  })
  return [...writes, ...unused.map((object): Action<'EndpointSlice'> => ({ kind: 'Delete', type, object }))]
}

/** Reports whether the slice already has this content and these labels. The API server may return null for an empty list. */
const holds = ({ addressType, endpoints, ports, metadata }: EndpointSlice, content: Content, labels: object): boolean =>
  isDeepStrictEqual(
    [{ addressType, endpoints: endpoints ?? [], ports: ports ?? [] }, metadata.labels],
    [content, labels],
  )
