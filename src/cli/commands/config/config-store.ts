/** Writes the config files that src/client reads. They may contain tokens, so a new file gets mode 0600. */
import { join } from 'node:path'
import { decodeText } from '../../../base/text-encoding.ts'
import {
  CONFIG_FIELDS,
  type ConfigFile,
  globalConfigPath,
  LOCAL_CONFIG,
  readGlobalConfig,
  readLocalConfig,
  type TargetConfig,
} from '../../../client/config-files.ts'
import { contentOf, exposureOf, saveFile } from '../../../client/save-file.ts'
import type { CommandContext } from '../../define-command.ts'
import type { Output } from '../../terminal/output.ts'

type ConfigLocation = Pick<CommandContext, 'env' | 'cwd' | 'output'>

export interface StoredConfig {
  readonly currentTarget?: string | undefined
  readonly targets: Readonly<Record<string, TargetConfig>>
}

/** Returns the user's config, or an empty config if the file does not exist. */
export function readUserConfig({ env }: ConfigLocation): StoredConfig {
  return readGlobalConfig(env.configHome) ?? { targets: {} }
}

/** Returns the config in the nearest .kobe.toml. If there is no such file, returns an empty config with a path in the working directory. */
export async function readProjectConfig({ cwd }: ConfigLocation): Promise<StoredConfig & { readonly path: string }> {
  return (await readLocalConfig(cwd)) ?? { path: join(cwd, LOCAL_CONFIG), targets: {} }
}

export function writeUserConfig({ env, output }: ConfigLocation, config: StoredConfig): string {
  const path = globalConfigPath(env.configHome)
  const others = foreignFields(readGlobalConfig(env.configHome))
  saveConfig(output, path, `${JSON.stringify({ ...others, ...toFileFormat(config) }, null, 2)}\n`, config)
  return path
}

export async function writeProjectConfig(place: ConfigLocation, config: StoredConfig): Promise<string> {
  const { editToml } = await import('./edit-toml.ts')
  const existing = await readLocalConfig(place.cwd)
  const path = existing?.path ?? join(place.cwd, LOCAL_CONFIG)
  const { text, encode } = decodeText(contentOf(path) ?? Buffer.alloc(0))
  const edited = editToml(text, { ...foreignFields(existing), ...toFileFormat(config) })
  saveConfig(place.output, path, encode(edited), config)
  return path
}

export function saveConfig(output: Output, path: string, content: Buffer | string, { targets }: StoredConfig): void {
  saveFile(path, content)
  const exposure = Object.values(targets).some(({ token }) => token !== undefined) ? exposureOf(path) : undefined
  if (exposure !== undefined) output.note(`warning: ${exposure}`)
}

/** Converts a config to the fields of its file. */
function toFileFormat({ currentTarget, targets }: StoredConfig) {
  return { ...(currentTarget === undefined ? {} : { current_target: currentTarget }), targets }
}

/**
 * Returns the fields of a config file that this CLI does not know, so that a rewrite preserves what other clients
 * stored. The legacy top-level fields `endpoint`, `auth` and `token` are dropped.
 */
function foreignFields(file: ConfigFile | undefined): Record<string, unknown> {
  const ours = new Set([...CONFIG_FIELDS, 'endpoint', 'auth', 'token'])
  return Object.fromEntries(Object.entries(file?.raw ?? {}).filter(([name]) => !ours.has(name)))
}
