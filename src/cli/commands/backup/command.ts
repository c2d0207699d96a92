import { dirname, join, resolve } from 'node:path'
import { findUpwards } from '../../../client/config-files.ts'
import { defineCommand, stringOption } from '../../define-command.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'
import { usageError } from '../../user-error.ts'
import { requireFree } from '../save/command.ts'

export const backupCommand = defineCommand({
  offline: true,
  details: [
    'Writes the pools, leases, clusters and keys of the state directory, here or in a parent folder, to a tar.gz file. Kobe',
    'may keep running. A failed backup never replaces an earlier one. A damaged database is named, and the exit code is 1.',
    '',
    'It names the leases whose clusters the backup lacks, and the unfinished node operations that a restore would resume.',
    "The file holds Kobe's CA key and every credential, and gets mode 0600.",
  ].join('\n'),
  examples: [['kobe backup ~/kobe-state.tar.gz --force', 'replace the previous backup']],
  args: [{ name: 'file', description: 'archive to create', required: true, complete: 'file' }],
  options: [
    { flags: '--state-dir <path>', description: 'state directory (default: KOBE_STATE_DIR, else ./.kobe)' },
    { flags: '--force', description: 'replace the file if it exists' },
  ],
  async run(context, input) {
    requireServerRuntime('backup')
    const { cwd, env, output } = context
    const [file = '-'] = input.args
    if (file === '-') throw usageError('a backup is not written to stdout, because it holds credentials', 'name a file')
    const path = resolve(cwd, file)
    requireFree(path, input.options.force === true)
    const given = stringOption(input, 'stateDir')
    const settings = given === undefined ? findUpwards(cwd, join(env.stateDir, 'settings.json')) : undefined
    const stateDir = settings === undefined ? resolve(cwd, given ?? env.stateDir) : dirname(settings)
    const { writeBackup } = await import('./backup.ts')
    const bytes = await writeBackup(stateDir, path, context)
    await output.result({ stateDir, path, bytes }, () => output.line(`${stateDir} saved to ${path}`))
  },
})
