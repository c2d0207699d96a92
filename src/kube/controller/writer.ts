/**
 * Carries out the writes that one reconcile has planned. A change applies only if the object is still as the reconcile
 * observed it, or as the same reconcile last wrote it.
 */
import { PODS } from '../../api/builtin/pod.ts'
import type { KubeObject } from '../../api/resource.ts'
import type { BindPod, Change, DeleteObject, Write } from '../../api/write.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { KubeClient, Patch } from '../client/client.ts'
import { objectPath, refOf } from '../client/request-path.ts'
import { fencedStatusPatch, fenceOf } from '../fenced-patch.ts'
import { ignoreNotFound } from '../get-if-present.ts'
import { mergeDiff } from '../merge-diff.ts'

/**
 * Carries out one write. After a create or a change, it resolves with the object that the server stored, so that the
 * caller can record it in its cache. A merge patch that would change nothing is not sent, and a change to an object
 * that has been deleted counts as done. All errors of a create or a delete are thrown to the caller.
 */
export type Writer = (write: Write) => Promise<KubeObject | undefined>

export function createWriter(client: KubeClient, fieldManager: string): Writer {
  const written = new Map<string, KubeObject>()
  const options = { fieldManager, slim: true }

  async function change(write: Exclude<Write, { kind: 'Create' | 'Delete' | 'Bind' }>) {
    const { type, object } = write
    if (write.kind === 'Replace') return await client.replace(type, object, { fieldManager })
    const patch = patchOf(write, written.get(object.metadata.uid) ?? object)
    const subresource = write.kind === 'PatchStatus' ? 'status' : write.subresource
    return patch && (await client.patch(type, refOf(object), patch, omitUndefined({ ...options, subresource })))
  }

  return async (write) => {
    if (write.kind === 'Create') return await client.create(write.type, write.object, options)
    if (write.kind === 'Delete') return await remove(client, write)
    if (write.kind === 'Bind') return await bind(client, write)
    const answer = await ignoreNotFound(change(write))
    if (answer !== undefined) written.set(answer.metadata.uid, answer)
    return answer
  }
}

function patchOf(write: Change, latest: KubeObject): Patch | undefined {
  if (write.kind === 'PatchStatus') return fencedStatusPatch<object>(latest, write.status)
  const { metadata, spec } = write
  if (write.kind === 'StrategicPatch') {
    return { type: 'strategic', body: { metadata: { ...metadata, ...fenceOf(latest) }, spec } }
  }
  const wanted = { ...latest, ...write.fields, ...(spec && { spec }), metadata: { ...latest.metadata, ...metadata } }
  const body: { metadata?: object } | undefined = mergeDiff(latest, wanted)
  return body && { type: 'merge', body: { ...body, metadata: { ...body.metadata, ...fenceOf(latest) } } }
}

async function remove(client: KubeClient, write: DeleteObject): Promise<undefined> {
  const { type, object, gracePeriodSeconds, propagationPolicy } = write
  const fence = write.ifUnchanged ? fenceOf(object) : { uid: object.metadata.uid }
  await client.delete(type, refOf(object), omitUndefined({ ...fence, gracePeriodSeconds, propagationPolicy }))
}

async function bind(client: KubeClient, { pod, node }: BindPod): Promise<undefined> {
  const metadata = { ...refOf(pod), uid: pod.metadata.uid }
  const target = { apiVersion: 'v1', kind: 'Node', name: node }
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata, target }
  await ignoreNotFound(client.raw('POST', objectPath(PODS, refOf(pod), 'binding'), binding))
}
