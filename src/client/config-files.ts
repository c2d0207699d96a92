/**
 * Reads the named targets (Kobe endpoints) from the user's `<config>/kobe/config.json` and a project's `.kobe.toml`. A
 * project's target replaces the user's target of the same name instead of being merged with it, so that a file in a
 * repository cannot send the user's token to another server.
 */
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isRecord } from '../base/is-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { type FieldPath, type ParsedFile, parseJson, parseToml, readUserFile } from './user-file.ts'

export const LOCAL_CONFIG = '.kobe.toml'
/** The file that exists in the state directory while `kobe up` is starting or running. */
export const LOCK_FILE = 'up.json'

export const CONFIG_FIELDS: readonly string[] = ['current_target', 'current_context', 'targets', 'contexts']
const TARGET_FIELDS = ['endpoint', 'auth', 'token', 'ca', 'ca_data', 'ssh_fingerprint']
/** The fields that another Kobe CLI writes to the same config files. They cause no warning about unknown fields. */
const OTHER_CLIENTS_FIELDS = ['override_current_target']

export interface TargetConfig {
  readonly endpoint: string
  /** The login method: `none`, `token`, `oidc` or `ssh`. Defaults to `token` if a token is set. */
  readonly auth?: string
  readonly token?: string
  /** The path of a PEM file with the CA certificate of an https endpoint. */
  readonly ca?: string
  /** The CA certificate as PEM text, as an alternative to `ca`. */
  readonly ca_data?: string
  /** The fingerprint of the SSH key that signs requests if `auth` is `ssh`. */
  readonly ssh_fingerprint?: string
  readonly [other: string]: unknown
}

export interface ConfigFile {
  readonly path: string
  readonly currentTarget?: string
  readonly targets: Readonly<Record<string, TargetConfig>>
  /** The whole parsed file, so that a rewrite can preserve unknown fields. */
  readonly raw: Readonly<Record<string, unknown>>
  /** One message for each unknown field. Such a field may be a typo, or belong to a newer client. */
  readonly warnings: readonly string[]
}

export function globalConfigPath(configHome: string): string {
  return join(configHome, 'kobe', 'config.json')
}

/** Reads the user's config file. Returns undefined if the file does not exist. */
export function readGlobalConfig(configHome: string): ConfigFile | undefined {
  const path = globalConfigPath(configHome)
  return existsSync(path) ? parseConfig(path, parseJson(readUserFile(path))) : undefined
}

/** Reads the nearest `.kobe.toml` in `cwd` or one of its parents. Returns undefined if there is none. */
export async function readLocalConfig(cwd: string): Promise<ConfigFile | undefined> {
  const path = findUpwards(cwd, LOCAL_CONFIG)
  return path === undefined ? undefined : parseConfig(path, await parseToml(readUserFile(path)))
}

export function parseConfig(path: string, file: ParsedFile): ConfigFile {
  const raw = file.value
  const key = raw['targets'] == null ? 'contexts' : 'targets'
  const targets = raw[key] ?? {}
  if (!isRecord(targets)) throw file.mistake([key], 'must map names to targets')
  checkStrings(file, [], raw, ['current_target', 'current_context'])
  // The legacy format has one unnamed endpoint at the top level, which becomes the target `default`.
  const flat = raw['endpoint'] == null ? {} : { default: checkedTarget(file, [], raw) }
  const current = raw['current_target'] ?? raw['current_context'] ?? ('default' in flat ? 'default' : undefined)
  const named = Object.entries(targets).map(
    ([name, target]) => [name, checkedTarget(file, [key, name], target)] as const,
  )
  return omitUndefined({
    path,
    raw,
    warnings: [
      ...unknownFields(file, [], raw, [...CONFIG_FIELDS, ...('default' in flat ? TARGET_FIELDS : [])]),
      ...named.flatMap(([name, target]) => unknownFields(file, [key, name], target, TARGET_FIELDS)),
    ],
    targets: { ...flat, ...Object.fromEntries(named) },
    currentTarget: typeof current === 'string' ? current : undefined,
  })
}

function checkedTarget(file: ParsedFile, at: FieldPath, target: unknown): TargetConfig {
  if (!isRecord(target) || target['endpoint'] == null) {
    throw file.mistake(
      at,
      'has no endpoint',
      'add an endpoint such as "https://kobe.example.com", or remove the target',
    )
  }
  checkStrings(file, at, target, TARGET_FIELDS)
  // Other clients write null for a field that is not set.
  return Object.fromEntries(Object.entries(target).filter(([, value]) => value !== null)) as TargetConfig
}

function checkStrings(file: ParsedFile, at: FieldPath, fields: ParsedFile['value'], names: string[]): void {
  const wrong = names.find((name) => typeof (fields[name] ?? '') !== 'string')
  if (wrong !== undefined) throw file.mistake([...at, wrong], 'must be a string', 'put the value in double quotes')
}

function unknownFields(file: ParsedFile, at: FieldPath, fields: ParsedFile['value'], known: string[]): string[] {
  return Object.keys(fields)
    .filter((name) => fields[name] !== null && !known.includes(name) && !OTHER_CLIENTS_FIELDS.includes(name))
    .map((name) => file.mistake([...at, name], 'is not a known field and is ignored').message)
}

export function findUpwards(start: string, relative: string): string | undefined {
  for (let folder = resolve(start); ; folder = dirname(folder)) {
    const candidate = resolve(folder, relative)
    if (existsSync(candidate)) return candidate
    if (folder === dirname(folder)) return undefined
  }
}
