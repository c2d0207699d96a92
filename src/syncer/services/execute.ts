/** Performs the writes of a plan, and records the answers in the caches. */
import type { KubeObject } from '../../api/resource.ts'
import { assertNever } from '../../base/assert-never.ts'
import type { Write } from '../../core/sync/services/writes.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import type { Frame } from '../frame.ts'

/** Returns the object as it is stored afterwards, or as it was before a deletion. */
export async function executeWrite(frame: Frame, write: Write): Promise<KubeObject> {
  const { type } = write
  const { client } = frame[write.side]
  const cache = frame[write.side].cache(type)
  const recorded = (object: KubeObject): KubeObject => {
    cache.record(object)
    return object
  }
  switch (write.kind) {
    case 'Create':
      return recorded(await client.create(type, write.object))
    case 'Replace':
      return recorded(await client.replace(type, write.object))
    case 'ReplaceStatus':
      return recorded(await client.replace(type, write.object, { subresource: 'status' }))
    case 'Delete':
      await deleteExact(client, type, write.object.metadata, write.object.metadata.uid)
      cache.recordDeletion(write.object)
      return write.object
    default:
      return assertNever(write)
  }
}

export async function executeWrites(frame: Frame, writes: readonly Write[]): Promise<void> {
  for (const write of writes) await executeWrite(frame, write)
}
