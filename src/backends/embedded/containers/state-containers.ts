/**
 * Finds and removes all containers that belong to one state directory. If the directory's records name no container, no
 * engine is called.
 */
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

/**
 * Removes the containers and volumes of a state directory. Call it before the directory is deleted. A copy of a state
 * directory has another path, so removing the copy leaves the original's containers alone.
 */
export async function removeContainersOf(stateDir: string): Promise<void> {
  for (const { launch, ...record } of await recordsIn(stateDir)) {
    const node = nodeOf(record)
    if (launch === undefined || node.stateDir !== realpathSync(stateDir)) continue
    // A container without `owner` comes from an earlier release, whose state label is only a path. Another Kobe on this
    // engine may have the same path, so the launch label must match too.
    await removeContainers(node.engine, node.owner ? [stateLabel(node)] : labelsOf({ ...record, launch }))
    await removeRecordedVolume(node.engine, join(stateDir, 'members', record.name))
  }
}

/** Returns a message about the containers that keep running after Kobe has stopped, or undefined if there are none. */
export async function describeRunningContainers(stateDir: string): Promise<string | undefined> {
  const clients = await Promise.all(
    (await recordsIn(stateDir)).map(({ launch }) => launch && findByArgument(launch.id)),
  )
  const count = clients.filter(Boolean).length
  if (count === 0) return undefined
  return `Kobe leaves ${plural(count, 'container')} running, because a stopped node loses its cluster. To remove everything, run \`kobe down --purge\`.`
}
