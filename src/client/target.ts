/**
 * Decides which endpoint the client talks to, and with which token or login. The first of these that exists is used:
 * 1. `--endpoint` or `--target`
 * 2. `KOBE_ENDPOINT` or `KOBE_TARGET`
 * 3. the `current_target` of a `.kobe.toml`, or the `.kobe/client.json` of a `kobe up`, whichever is nearer in the
 *    working directory and its parents
 * 4. the `current_target` of the user's `config.json`
 */

import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { omitUndefined } from '../base/omit-undefined.ts'
import { once } from '../base/once.ts'
import type { Environment } from '../config.ts'
import { readBoundedFile } from '../net/bounded-read.ts'
import {
  type ConfigFile,
  findUpwards,
  globalConfigPath,
  readGlobalConfig,
  readLocalConfig,
  type TargetConfig,
} from './config-files.ts'
import { KobeError } from './errors.ts'
import { sshCredentials, storedCredentials } from './login/credentials.ts'
import { loginPath, type SshLogin } from './login/logins.ts'
import type { ApiTarget, Credentials } from './transport.ts'
import { parseCertificates, parseToken, readUserFile, type UserFile } from './user-file.ts'

export interface TargetFlags {
  readonly endpoint?: string
  /** The name of a target in a config file. */
  readonly target?: string
  readonly tokenFile?: string
  /** The path of a PEM file with the endpoint's CA certificate. */
  readonly ca?: string
}

/** The content of `client.json`, which `kobe up` writes with mode 0600 so that local clients can find the server. */
export interface ClientFile {
  readonly endpoint: string
  readonly token: string
  /** The URL of the same server's HTTPS listener, or its public URL. */
  readonly httpsEndpoint?: string
  /** The CA certificate of the https endpoint, as PEM text. */
  readonly ca?: string
}

export const CLIENT_FILE = 'client.json'

interface TargetCandidate extends Pick<ClientFile, 'httpsEndpoint'> {
  readonly endpoint: string
  readonly source: string
  readonly name?: string
  /** The token that is saved for this endpoint. It is never sent to another endpoint. */
  readonly token?: string
  readonly ca?: UserFile
  /** Whether `--target` selected this target. If so, its login or token takes precedence over KOBE_TOKEN. */
  readonly explicit?: boolean
  /** The SSH login from the config file. It is used only if `kobe login` has stored no login for the endpoint. */
  readonly ssh?: SshLogin
}

type Warn = (message: string) => void

/**
 * Returns the endpoint to use, with its CA and credentials. `warn` is called for each unknown field in the config files
 * that it reads.
 * @throws KobeError with the code `config` if no endpoint is known, or a setting is invalid.
 */
export async function resolveTarget(
  flags: TargetFlags,
  env: Environment,
  cwd: string,
  warn?: Warn,
): Promise<ApiTarget> {
  const candidate = await find(flags, createSearch(env, cwd, warn))
  const read = (flag: string, path: string | undefined) =>
    path === undefined ? undefined : readUserFile(path, { flag, cwd })
  const tokenFile = read('--token-file', flags.tokenFile)
  const ca = read('--ca', flags.ca) ?? candidate.ca ?? read('KOBE_CA', env.ca)
  const endpoint = checkedUrl(candidate.endpoint, candidate.source)
  const target: ApiTarget = omitUndefined({
    endpoint,
    source: candidate.source,
    name: candidate.name,
    ca: new URL(endpoint).protocol === 'https:' ? ca && parseCertificates(ca) : ca?.text,
  })
  const own = loginAt(target, candidate, env) ?? inline(candidate.source, candidate.token)
  const inherited = inline('KOBE_TOKEN', env.token)
  const chosen = tokenFile ?? (candidate.explicit ? (own ?? inherited) : (inherited ?? own))
  if (chosen === undefined) return target
  return 'authorize' in chosen ? { ...target, credentials: chosen } : { ...target, token: parseToken(chosen) }
}

function loginAt(target: ApiTarget, { ssh }: TargetCandidate, env: Environment): Credentials | undefined {
  const path = loginPath(env.configHome, target.endpoint)
  return existsSync(path) ? storedCredentials(path, target, env) : ssh && sshCredentials(ssh, target, env)
}

const inline = (name: string, text: string | undefined): UserFile | undefined =>
  text === undefined ? undefined : { name, text }

type Search = ReturnType<typeof createSearch>

/** Returns readers for the project's and the user's config file. Each file is read at most once, and only if it is needed. */
function createSearch(env: Environment, cwd: string, warn?: Warn) {
  const reported = (file: ConfigFile | undefined) => {
    for (const message of file?.warnings ?? []) warn?.(message)
    return file
  }
  const project = once(async () => reported(await readLocalConfig(cwd)))
  const user = once(() => reported(readGlobalConfig(env.configHome)))
  const files = async () => [await project(), user()].filter((file) => file !== undefined)
  return { env, cwd, project, user, files }
}

/** Returns the config files that exist. The project's file comes first, because it takes precedence. */
export const configFiles = (env: Environment, cwd: string): Promise<readonly ConfigFile[]> =>
  createSearch(env, cwd).files()

async function find(flags: TargetFlags, search: Search): Promise<TargetCandidate> {
  const { env, cwd } = search
  if (flags.endpoint !== undefined) return ofUrl(flags.endpoint, '--endpoint', clientFile(env, cwd))
  if (flags.target !== undefined) return { ...(await namedTarget(flags.target, search, '--target')), explicit: true }
  if (env.endpoint !== undefined) return ofUrl(env.endpoint, 'KOBE_ENDPOINT', clientFile(env, cwd))
  if (env.target !== undefined) return await namedTarget(env.target, search, 'KOBE_TARGET')
  const near = await nearestTarget(search)
  if (near !== undefined) return near
  const current = search.user()
  if (current?.currentTarget !== undefined) return await namedTarget(current.currentTarget, search, current.path)
  throw new KobeError('config', 'no endpoint is known', {
    why: `none of --endpoint, --target, KOBE_ENDPOINT and KOBE_TARGET is set, there is no current target, and there is no ${join(env.stateDir, CLIENT_FILE)} here or in a parent directory`,
    fix: 'start Kobe here with `kobe up` (`npm start` in a clone), or run `kobe config set <name> --endpoint <url>` and `kobe config use <name>`',
  })
}

/**
 * Returns the target for an explicit URL. The token and CA of the local `kobe up` are used only if the URL is that
 * server's, so that the token is never sent elsewhere.
 */
function ofUrl(endpoint: string, source: string, local: TargetCandidate | undefined): TargetCandidate {
  const own = [local?.endpoint, local?.httpsEndpoint].find((url) => url && normalUrl(url) === normalUrl(endpoint))
  // The URL is used as client.json spells it, because `localhost` may resolve to ::1, where another program could listen.
  return own === undefined ? { endpoint, source } : { ...local, endpoint: own, source }
}

function normalUrl(text: string): string {
  if (!URL.canParse(text)) return text
  const url = new URL(text)
  if (url.hostname === 'localhost') url.hostname = '127.0.0.1'
  return url.href.replace(/\/+$/, '')
}

async function nearestTarget(search: Search): Promise<TargetCandidate | undefined> {
  const project = await search.project()
  const running = clientFile(search.env, search.cwd)
  if (project?.currentTarget === undefined) return running
  const nearer = running === undefined || depth(project.path) >= depth(dirname(running.source))
  return nearer ? await namedTarget(project.currentTarget, search, project.path) : running
}

const depth = (path: string): number => dirname(resolve(path)).length

async function namedTarget(name: string, search: Search, chosenBy: string): Promise<TargetCandidate> {
  const { target, path } = findTarget(await search.files(), name, `selected by ${chosenBy}; `)
  // Only the user's own config file can turn on SSH signing. A `.kobe.toml` in a repository could otherwise have
  // requests signed for its own server, which could replay them to the user's server.
  const signs = target.auth === 'ssh' && path === globalConfigPath(search.env.configHome)
  return {
    ...ofTarget(name, target, path),
    ...(signs && { ssh: { method: 'ssh', fingerprint: target.ssh_fingerprint } }),
  }
}

/**
 * Returns the named target from the first file that has it.
 * @throws KobeError with the code `config` if no file has it. The error's `why` begins with `origin`.
 */
export function findTarget(files: readonly ConfigFile[], name: string, origin = '') {
  const file = files.find(({ targets }) => Object.hasOwn(targets, name))
  const target = file?.targets[name]
  if (file !== undefined && target !== undefined) return { target, path: file.path }
  const known = [...new Set(files.flatMap(({ targets }) => Object.keys(targets)))]
  throw new KobeError('config', `there is no target ${name}`, {
    why: `${origin}known: ${known.length === 0 ? 'none' : known.join(', ')}`,
    fix: `create it with \`kobe config set ${name} --endpoint <url>\``,
  })
}

function ofTarget(name: string, target: TargetConfig, path: string): TargetCandidate {
  const { auth, token, ca } = target
  const logsIn = auth === 'oidc' || auth === 'ssh'
  if (auth !== undefined && auth !== 'none' && auth !== 'token' && !logsIn) {
    throw new KobeError('config', `target ${name} signs in with ${auth}`, {
      why: `this client supports token, oidc and ssh (${path})`,
      fix: `\`kobe config set ${name} --endpoint ${target.endpoint} --token-file <path>\`, or another target`,
    })
  }
  const pem =
    ca === undefined
      ? inline(`ca_data of target ${name} in ${path}`, target.ca_data || undefined)
      : readUserFile(resolve(dirname(path), ca), { flag: `ca of target ${name}:` })
  return omitUndefined({
    endpoint: target.endpoint,
    source: `target ${name} in ${path}`,
    name,
    token: auth === 'none' || logsIn ? undefined : token,
    ca: pem,
  })
}

function clientFile(env: Environment, cwd: string): TargetCandidate | undefined {
  const path = findUpwards(cwd, join(env.stateDir, CLIENT_FILE))
  if (path === undefined) return undefined
  try {
    const content: ClientFile = JSON.parse(readBoundedFile(path).toString())
    return omitUndefined({ ...content, ca: inline(path, content.ca), source: path })
  } catch (cause) {
    throw new KobeError('config', `${path} cannot be read`, {
      fix: 'restart `kobe up` to rewrite it',
      cause,
    })
  }
}

function checkedUrl(text: string, source: string): string {
  if (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) return text
  throw new KobeError('config', `${text} is not an http or https URL`, {
    why: `it comes from ${source}`,
    fix: 'use a value such as http://127.0.0.1:7080',
  })
}
