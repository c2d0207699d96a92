/** Runs members inside the launcher's own process. They start sooner than in a process of their own, but end when the launcher does. */
import type { Log } from '../../../kube/log.ts'
import type { MemberRunner, OnChange } from '../lifecycle/member-runner.ts'
import { ownIdentity } from '../programs/own-process.ts'
import { createHostedMembers } from '../shared/hosted-members.ts'
import { describeEnd } from './process-runner.ts'

export function createInProcessRunner(log: Log, onChange: OnChange): MemberRunner {
  const report = (error: unknown, context: string) => log.error({ err: error }, context)
  const hosted = ownIdentity().then((identity) => ({ identity, members: createHostedMembers(identity, report) }))
  const launches = new Set<string>()
  return {
    async start(folder, { name, launch }) {
      const { identity, members } = await hosted
      launches.add(launch.id)
      members
        .start({ folder: folder.path, launch: launch.id })
        .catch((error: unknown) => {
          launches.delete(launch.id)
          report(error, `cannot start ${name}`)
        })
        .finally(() => onChange(name))
      return identity
    },
    async observe(folder, record) {
      if (!launches.has(record.launch.id)) return await describeEnd(folder, record)
      const ready = await folder.readReady(record.launch.id)
      return ready === undefined ? { liveness: 'Starting' } : { liveness: 'Ready', ready }
    },
    async stop(folder, { launch }) {
      await (await hosted).members.stop({ folder: folder.path, launch: launch.id })
      launches.delete(launch.id)
      return []
    },
    close: async () => await (await hosted).members.close(),
  }
}
