/**
 * Named targets: the user's in `<config>/kobe/config.json`, a project's in `.kobe.toml`. A project target replaces the
 * user's entirely instead of merging, so that a checked-out file cannot redirect the user's token.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isRecord } from '../base/is-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { KobeError } from './errors.ts'

export const LOCAL_CONFIG = '.kobe.toml'

export interface TargetConfig {
  readonly endpoint: string
  /** `none`, `token`, or a method that only other clients support (`oidc`, `ssh`). Default: `token` if one is set. */
  readonly auth?: string
  readonly token?: string
  /** File with the CA of an https endpoint, PEM. */
  readonly ca?: string
  /** The PEM itself, instead of `ca`. */
  readonly ca_data?: string
  readonly [other: string]: unknown
}

export interface ConfigFile {
  readonly path: string
  readonly currentTarget?: string
  readonly targets: Readonly<Record<string, TargetConfig>>
  /** The whole parsed file, so that a rewrite can preserve unknown fields. */
  readonly raw: Readonly<Record<string, unknown>>
}

export function globalConfigPath(configHome: string): string {
  return join(configHome, 'kobe', 'config.json')
}

/** Undefined when there is no such file. */
export function readGlobalConfig(configHome: string): ConfigFile | undefined {
  const path = globalConfigPath(configHome)
  return existsSync(path) ? parseConfig(path, readText(path), JSON.parse) : undefined
}

/** Searches the directory and its parents, as git does. */
export async function readLocalConfig(cwd: string): Promise<ConfigFile | undefined> {
  const path = findUpwards(cwd, LOCAL_CONFIG)
  if (path === undefined) return undefined
  const { parse } = await import('smol-toml')
  return parseConfig(path, readText(path), parse)
}

export function parseConfig(path: string, text: string, parse: (text: string) => unknown): ConfigFile {
  const raw = parsed(path, text, parse)
  const targets = isRecord(raw['targets']) ? raw['targets'] : isRecord(raw['contexts']) ? raw['contexts'] : {}
  // Legacy format: a single unnamed endpoint.
  const flat = typeof raw['endpoint'] === 'string' ? { default: raw } : {}
  const current = raw['current_target'] ?? raw['current_context'] ?? ('default' in flat ? 'default' : undefined)
  return omitUndefined({
    path,
    raw,
    targets: Object.fromEntries(
      Object.entries({ ...flat, ...targets }).map(([name, target]) => [name, checked(path, name, target)]),
    ),
    currentTarget: typeof current === 'string' ? current : undefined,
  })
}

function parsed(path: string, text: string, parse: (text: string) => unknown): Record<string, unknown> {
  try {
    const value = parse(text)
    if (isRecord(value)) return value
  } catch (cause) {
    const why = cause instanceof Error ? cause.message.split('\n')[0] : undefined
    throw new KobeError('config', `${path} cannot be parsed`, { why, fix: 'fix or remove that file', cause })
  }
  throw new KobeError('config', `${path} does not contain an object`, { fix: 'fix or remove that file' })
}

function checked(path: string, name: string, target: unknown): TargetConfig {
  if (isRecord(target) && typeof target['endpoint'] === 'string') return target as TargetConfig & typeof target
  throw new KobeError('config', `target ${name} in ${path} has no endpoint`, {
    fix: `set one with \`kobe config set ${name} --endpoint <url>\``,
  })
}

function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : undefined
    throw new KobeError('config', `${path} cannot be read`, { why, fix: 'make it readable, or remove it', cause })
  }
}

export function findUpwards(start: string, relative: string): string | undefined {
  for (let folder = resolve(start); ; folder = dirname(folder)) {
    const candidate = resolve(folder, relative)
    if (existsSync(candidate)) return candidate
    if (folder === dirname(folder)) return undefined
  }
}
