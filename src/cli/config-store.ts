/** Writes the config files that src/client reads. They may contain tokens, hence mode 0600. */
import { join } from 'node:path'
import {
  type ConfigFile,
  globalConfigPath,
  LOCAL_CONFIG,
  readGlobalConfig,
  readLocalConfig,
  type TargetConfig,
} from '../client/config-files.ts'
import { writePrivate } from '../client/kubeconfig-file.ts'
import type { CommandContext } from './define-command.ts'

type ConfigLocation = Pick<CommandContext, 'env' | 'cwd'>

export const CONFIG_FIELDS: readonly string[] = ['current_target', 'current_context', 'targets', 'contexts']

export interface StoredConfig {
  readonly currentTarget?: string | undefined
  readonly targets: Readonly<Record<string, TargetConfig>>
}

/** Empty if the file does not exist. */
export function readUserConfig({ env }: ConfigLocation): StoredConfig {
  return readGlobalConfig(env.configHome) ?? { targets: {} }
}

/** The nearest .kobe.toml; empty if there is none. */
export async function readProjectConfig({ cwd }: ConfigLocation): Promise<StoredConfig & { readonly path: string }> {
  return (await readLocalConfig(cwd)) ?? { path: join(cwd, LOCAL_CONFIG), targets: {} }
}

export function writeUserConfig({ env }: ConfigLocation, config: StoredConfig): string {
  const path = globalConfigPath(env.configHome)
  const others = foreignFields(readGlobalConfig(env.configHome))
  writePrivate(path, `${JSON.stringify({ ...others, ...toFileFormat(config) }, null, 2)}\n`)
  return path
}

export async function writeProjectConfig(place: ConfigLocation, config: StoredConfig): Promise<string> {
  const { stringify } = await import('smol-toml')
  const existing = await readLocalConfig(place.cwd)
  const path = existing?.path ?? join(place.cwd, LOCAL_CONFIG)
  writePrivate(path, stringify({ ...foreignFields(existing), ...toFileFormat(config) }))
  return path
}

/** Uses the current field names. */
function toFileFormat({ currentTarget, targets }: StoredConfig) {
  return { ...(currentTarget === undefined ? {} : { current_target: currentTarget }), targets }
}

/** Preserves the fields of other clients, and drops the legacy names of ours. */
function foreignFields(file: ConfigFile | undefined): Record<string, unknown> {
  const ours = new Set([...CONFIG_FIELDS, 'endpoint', 'auth', 'token'])
  return Object.fromEntries(Object.entries(file?.raw ?? {}).filter(([name]) => !ours.has(name)))
}
