/**
 * Writes a lease's variables as `NAME=value` lines for later steps of a job, either to a `.env` file or to the file
 * from which a CI system reads environment variables.
 */

import { resolve } from 'node:path'
import { shellQuoted } from '../../base/shell-quoted.ts'
import { decodeText } from '../../base/text-encoding.ts'
import type { LeaseDetail } from '../../client/api.ts'
import { contentOf, saveFile, writing } from '../../client/save-file.ts'
import type { CommandContext } from '../define-command.ts'
import { UserError, usageError } from '../user-error.ts'
import { readRecords } from './file-records.ts'

/** Returns the environment variables for commands that use a leased cluster. */
export function leaseVariables(
  lease: Pick<LeaseDetail, 'id' | 'profile' | 'cluster_name' | 'expires_at' | 'url'>,
  kubeconfigPath: string,
): Readonly<Record<string, string>> {
  return {
    KUBECONFIG: kubeconfigPath,
    KOBE_LEASE_ID: lease.id,
    KOBE_POOL: lease.profile,
    ...(lease.cluster_name === undefined ? {} : { KOBE_CLUSTER: lease.cluster_name }),
    ...(lease.expires_at === undefined ? {} : { KOBE_EXPIRES_AT: lease.expires_at }),
    ...(lease.url === undefined ? {} : { KOBE_LEASE_URL: lease.url, KOBE_LEASE_HOST: new URL(lease.url).hostname }),
  }
}

export const DOTENV_FORMATS = ['shell', 'plain'] as const

/** Matches the start of a kubeconfig in YAML or JSON, by one of its usual first fields. */
const KUBECONFIG_START =
  /^(?:[ \t]*(?:#.*|---)?\r?\n)*[ \t]*(?:\{\s*)?"?(?:apiVersion|kind|clusters|contexts|current-context|users)"?:/

/**
 * Sets `variables` in the file, and preserves every other byte. The format `shell` quotes the values that need it;
 * `plain` never quotes, for readers that would treat the quotes as part of the value.
 * @throws KobeError with the code `file` if the file cannot be read or written.
 */
export function writeDotenv(
  context: Pick<CommandContext, 'cwd' | 'env' | 'output'>,
  { file, format }: { readonly file: string; readonly format: string | undefined },
  variables: Readonly<Record<string, string>>,
): void {
  const { cwd, env } = context
  const path = resolve(cwd, file)
  const isGithub = env.githubEnv !== undefined && resolve(cwd, env.githubEnv) === path
  const isPlain = format === undefined ? isGithub : format === 'plain'
  const { text, encode } = decodeText(writing(path, () => contentOf(path)) ?? Buffer.alloc(0))
  if (!isGithub && KUBECONFIG_START.test(text))
    throw usageError(
      `${file} is a kubeconfig, and variables would make it unreadable`,
      'pass it to --kubeconfig, and give --dotenv a file of its own',
    )
  const assignments = Object.entries(variables).map(([name, value]) => {
    if (/[\r\n]/.test(value)) throw new UserError(`cannot write ${name} to ${file}: its value has a line break`)
    return `${name}=${isPlain ? value : shellQuoted(value)}`
  })
  // An existing CRLF line ending is followed only in the plain format, because a shell would treat the carriage return
  // as part of the value.
  const eol = isPlain && text.includes('\r\n') ? '\r\n' : '\n'
  // $GITHUB_ENV is only appended to. The last assignment wins there, and an existing line that looks like an assignment
  // may be part of a multi-line value.
  const add = isGithub ? append : replaceOrAppend
  saveFile(path, encode(assignments.reduce((before, line) => add(before, line, eol), text)))
  if (!isGithub) warnOfReplacing(context, file, text)
}

function warnOfReplacing({ env, output }: Pick<CommandContext, 'env' | 'output'>, file: string, text: string): void {
  const lost = usersKubeconfigLine(text, env)
  if (lost === undefined) return
  // A long or multi-line value is not printed, because it may be a whole kubeconfig, which is a secret.
  const shown = lost.length > 200 || lost.includes('\n') ? 'KUBECONFIG' : `\`${lost}\``
  output.note(`warning: replaced ${shown} in ${file}; \`kobe release\` does not restore it`)
}

/**
 * Returns the line in which the user has set KUBECONFIG, if there is one. An empty value does not count, nor does the
 * path of a kubeconfig that Kobe wrote a lease to.
 */
function usersKubeconfigLine(text: string, env: CommandContext['env']): string | undefined {
  const kobes = readRecords(env).flatMap(({ path }) => [path, shellQuoted(path)])
  return [...text.matchAll(ASSIGNMENT)]
    .filter(([, , name]) => name === 'KUBECONFIG')
    .map(([line]) => line.trim())
    .find((line) => {
      const value = line.slice(line.indexOf('=') + 1)
      return !['', '""', "''", ...kobes].includes(value) && !/\/kobe-[^/]+-[0-9a-f]{8}\.yaml'?$/.test(value)
    })
}

function append(text: string, assignment: string, eol: string): string {
  return `${text}${text === '' || text.endsWith('\n') ? '' : eol}${assignment}${eol}`
}

/**
 * Matches one `NAME=value` assignment. A quoted value is matched whole, even across lines, so that a line inside it is
 * not mistaken for an assignment.
 */
const ASSIGNMENT = /^([ \t]*(?:export +)?)(\w+) *=(?:"[^"\\]*(?:\\[\s\S][^"\\]*)*"|'[^']*')?.*(?:\r?\n|$)/gm

function replaceOrAppend(text: string, assignment: string, eol: string): string {
  let isFound = false
  const replaced = text.replace(ASSIGNMENT, (whole, start: string, name: string) => {
    if (!assignment.startsWith(`${name}=`)) return whole
    isFound = true
    return `${start}${assignment}${eol}`
  })
  return isFound ? replaced : append(text, assignment, eol)
}
