/** All containers of one state directory. A state that has none never calls an engine. */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { plural } from '../../../base/plural.ts'
import { silentLog } from '../../../kube/log.ts'
import { listRecords } from '../launcher.ts'
import { findByArgument } from '../processes/process-identity.ts'
import type { MemberRecord } from '../records/member-record.ts'
import { labelsOf, nodeOf, removeContainers, removeRecordedVolume, stateLabel } from './node-container.ts'

async function recordsIn(stateDir: string): Promise<MemberRecord[]> {
  const records = await listRecords(join(stateDir, 'members'), silentLog)
  return records.filter(({ node, launch }) => node !== undefined && launch !== undefined)
}

/** Call it before the state is deleted. The copy of a state has another path, so it leaves the original's containers alone. */
export async function removeContainersOf(stateDir: string): Promise<void> {
  for (const { launch, ...record } of await recordsIn(stateDir)) {
    const node = nodeOf(record)
    if (launch === undefined || node.stateDir !== realpathSync(stateDir)) continue
    // The state label of an earlier release is only a path, which another Kobe on this engine may have too.
    await removeContainers(node.engine, node.owner ? [stateLabel(node)] : labelsOf({ ...record, launch }))
    await removeRecordedVolume(node.engine, join(stateDir, 'members', record.name))
  }
}

/** Returns a sentence about the containers that a stop has left running, if there are any. */
export async function describeRunningContainers(stateDir: string): Promise<string | undefined> {
  const clients = await Promise.all(
    (await recordsIn(stateDir)).map(({ launch }) => launch && findByArgument(launch.id)),
  )
  const count = clients.filter(Boolean).length
  if (count === 0) return undefined
  return `Kobe leaves ${plural(count, 'container')} running, because a stopped node loses its cluster. To remove everything, run \`kobe down --purge\`.`
}
