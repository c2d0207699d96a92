/**
 * Defines `kobe pool diff`. As with `kubectl diff`, exit code 1 means that there is a difference, so every error must
 * have another exit code.
 */

import { errorMessage } from '../../../base/error-message.ts'
import { plural } from '../../../base/plural.ts'
import { shortDuration } from '../../../base/short-duration.ts'
import { MAX_DIFF_OBJECTS, MAX_SEARCHED_BYTES } from '../../../base/size-limits.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Answer } from '../../../client/api.ts'
import { readUserFile } from '../../../client/user-file.ts'
import { aboutFiles } from '../../about-files.ts'
import type { CommandContext } from '../../define-command.ts'
import { defineCommand, listOption } from '../../define-command.ts'
import { asUserError } from '../../handle-error.ts'
import type { Output } from '../../terminal/output.ts'
import { EXIT, UserError, usageError } from '../../user-error.ts'

type Manifest = Readonly<Record<string, unknown>>

export const diffCommand = defineCommand({
  details: [
    'Reads the ClusterPools and BootstrapConfigs of the files, and ignores other kinds. It changes nothing, and is for administrators.',
    '',
    'kobe exits with 0 if no pool would replace its members, with 1 if any pool would, and with a higher code after any',
    'error.',
  ].join('\n'),
  examples: [['kobe pool diff -f pool.yaml', 'which pools would roll, why, and for how long']],
  options: [
    {
      flags: '-f, --file <path>',
      description: 'a manifest, or - for stdin; may be repeated',
      repeatable: true,
      complete: 'file',
    },
  ],
  async run(context, input) {
    try {
      return await diff(context, listOption(input, 'file'))
    } catch (cause) {
      const known = asUserError(cause)
      if (context.signal.aborted || (known && known.exitCode !== EXIT.failure)) throw cause
      throw new UserError(known?.message ?? errorMessage(cause), { ...known, exitCode: EXIT.usage, cause })
    }
  },
})

async function diff(context: CommandContext, files: readonly string[]): Promise<number> {
  const { output, call } = context
  const objects = await readObjects(context, files)
  const shrink = 'pass fewer objects at a time, or give a large addon as a `url` or a `chart` in place of its text'
  const result = await aboutFiles(files, call('diffPools', { body: { objects } }), shrink)
  await output.result(result, ({ pools }) => {
    if (pools.length === 0) output.line('No pool uses these BootstrapConfigs.')
    for (const pool of pools) if (pool.problem === undefined) printPool(output, pool)
  })
  const broken = result.pools.filter(({ problem }) => problem !== undefined)
  if (broken.length === 0) return result.pools.some(({ rolls }) => rolls) ? EXIT.failure : EXIT.ok
  throw new UserError(`pool ${someOf(broken.map(({ name }) => name))} could make no member after this edit`, {
    why: broken.map(({ problem }) => problem).join('; '),
    fix: 'correct the file',
    exitCode: EXIT.refused,
  })
}

async function readObjects({ cwd }: CommandContext, files: readonly string[]): Promise<Manifest[]> {
  if (files.length === 0) throw usageError('no file is given', 'add -f <path>')
  const { findManifests } = await import('../../local-kobe/manifest-file.ts')
  const objects: Manifest[] = []
  for (const path of files) {
    const file = readUserFile(path, { cwd, maxBytes: MAX_SEARCHED_BYTES })
    objects.push(...(await findManifests(file, ['ClusterPool', 'BootstrapConfig'])))
    if (objects.length > MAX_DIFF_OBJECTS)
      throw usageError(
        `with ${file.name}, there are more ClusterPools and BootstrapConfigs than the limit of ${MAX_DIFF_OBJECTS}`,
        'pass fewer objects at a time',
      )
  }
  if (objects.length > 0) return objects
  throw usageError(
    `there is no ClusterPool or BootstrapConfig in ${files.join(', ')}`,
    'check the path, and the `kind` of each object',
  )
}

function printPool(output: Output, pool: Answer<'diffPools'>['pools'][number]): void {
  const { name, rolls, changes, idle, leased, estimateSeconds, notes, warnings = [] } = pool
  output.line(`Pool ${name} would ${rolls ? '' : 'not '}roll.`)
  for (const change of changes) output.wrap('  Change    ', change)
  const time = estimateSeconds === undefined ? '' : ` in about ${shortDuration(estimateSeconds * 1000)}`
  const later = leased === 0 ? '' : `, and ${leased} leased after use`
  if (rolls) output.wrap('  Replaces  ', `${plural(idle, 'idle member')}${time}${later}`)
  for (const note of notes) if (!warnings.includes(note)) output.wrap('  Note      ', note)
  for (const warning of warnings) output.wrap('  Warning   ', warning, 'busy')
}
