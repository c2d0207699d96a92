import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { MAX_CONTENT_BYTES } from '../../../base/cluster-file.ts'
import { saveCluster } from '../../../client/cluster-file.ts'
import { linkTarget, writePrivate, writing } from '../../../client/save-file.ts'
import { defineCommand } from '../../define-command.ts'
import { boundLease, findLease } from '../../leases/find-lease.ts'
import { UserError, usageError } from '../../user-error.ts'

export const saveCommand = defineCommand({
  details: [
    'Writes all objects of one moment, while the cluster goes on. `kobe lease` and `kobe with-lease` open the file with --from-file.',
    `This works for any cluster of the backend embedded that you may open, with up to ${MAX_CONTENT_BYTES >> 20} MiB of objects.`,
    '',
    "The file holds the cluster's Secrets and is not encrypted, so it gets mode 0600. The cluster's own keys and tokens are left out.",
  ].join('\n'),
  examples: [['kobe save dev dev.kobe', 'save the cluster of the lease named dev']],
  args: [
    { name: 'lease', description: 'lease id, alias or pool', required: true, complete: 'lease' },
    { name: 'file', description: 'file to create', required: true, complete: 'file' },
  ],
  options: [{ flags: '--force', description: 'replace the file if it exists' }],
  async run(context, { args: [target, file = '-'], options }) {
    const { output, signal } = context
    if (file === '-') throw usageError('a cluster is not written to stdout, because it holds Secrets', 'name a file')
    const path = resolve(context.cwd, file)
    const force = options.force === true
    requireFree(path, force)
    const lease = await boundLease(context, await findLease(context, target), 'save')
    const bytes = await saveCluster(lease, signal)
    // The path is checked again, because another job may have created the file during the download.
    requireFree(path, force)
    writing(path, () => writePrivate(linkTarget(path), bytes))
    await output.result({ leaseId: lease.id, path, bytes: bytes.length }, () =>
      output.line(`${lease.id} saved to ${path}`),
    )
    output.note(
      "The file holds the cluster's Secrets, unencrypted. Only you can read it; keep it out of Git and public caches.",
    )
  },
})

export function requireFree(path: string, force: boolean): void {
  const found = writing(path, () => statSync(path, { throwIfNoEntry: false }))
  if (found === undefined) return
  if (!found.isFile()) throw new UserError(`${path} is not a regular file`, { fix: 'name a file' })
  if (!force) throw new UserError(`${path} exists`, { fix: 'choose another name, or pass --force to replace it' })
}
