/** Defines `kobe config export` and `import`. The exported JSON has the same format as the user's config file. */

import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { plural } from '../../../base/plural.ts'
import { CONFIG_FIELDS, globalConfigPath, parseConfig, type TargetConfig } from '../../../client/config-files.ts'
import { parseJson, readUserFile } from '../../../client/user-file.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'
import { readUserConfig, saveConfig, writeUserConfig } from './config-store.ts'

const FILE = { name: 'path', description: 'a file, or `-`', required: false, complete: 'file' } as const

export const exportCommand = defineCommand({
  offline: true,
  details: 'Tokens and CAs are included, so a new file gets mode 0600. With no path or `-`, the export goes to stdout.',
  examples: [['kobe config export ./kobe.json', 'to a file']],
  args: [FILE],
  async run(context, input) {
    const { currentTarget, targets: stored } = readUserConfig(context)
    const targets = Object.fromEntries(Object.entries(stored).map(([name, target]) => [name, embedCa(context, target)]))
    const shape = { ...(currentTarget === undefined ? {} : { current_target: currentTarget }), targets }
    const [path = '-'] = input.args
    if (path === '-') await context.output.data(shape, 'json')
    else {
      saveConfig(context.output, resolve(context.cwd, path), `${JSON.stringify(shape, null, 2)}\n`, shape)
      context.output.note(`written to ${path}, tokens included`)
    }
  },
})

/**
 * Replaces the path of a target's CA file with the file's content, because the path would not exist on the machine that
 * imports the target.
 */
function embedCa(context: CommandContext, target: TargetConfig): TargetConfig {
  const { ca, ...rest } = target
  if (ca === undefined) return target
  const path = resolve(dirname(globalConfigPath(context.env.configHome)), ca)
  return existsSync(path) ? { ...rest, ca_data: readUserFile(path).text } : target
}

export const importCommand = defineCommand({
  offline: true,
  details: 'Replaces targets of the same name and keeps the rest. The current target does not change. `-` reads stdin.',
  examples: [['kobe config import ./kobe.json', 'from a file']],
  args: [FILE],
  async run(context, input) {
    const [path = '-'] = input.args
    const file = parseJson(readUserFile(path, { cwd: context.cwd }))
    const { targets, raw } = parseConfig(path, file)
    const ignored = raw['endpoint'] == null ? Object.keys(raw).filter((key) => !CONFIG_FIELDS.includes(key)) : []
    if (ignored.length > 0) context.output.note(`only targets are imported, not ${ignored.join(', ')}`)
    const config = readUserConfig(context)
    const written = writeUserConfig(context, { ...config, targets: { ...config.targets, ...targets } })
    context.output.line(`${plural(Object.keys(targets).length, 'target')} imported into ${written}`)
  },
})
