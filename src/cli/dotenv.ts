/** A file of `NAME=value` lines for later steps: `.env`, or the file that a CI system takes environment variables from. */
import { resolve } from 'node:path'
import { decodeText } from '../base/text-encoding.ts'
import type { LeaseDetail } from '../client/api.ts'
import { contentOf, saveFile, writing } from '../client/save-file.ts'
import type { CommandContext } from './define-command.ts'
import { quoted } from './show-lease.ts'
import { UserError } from './user-error.ts'

/** Environment variables for commands that use the cluster. */
export function leaseVariables(
  lease: Pick<LeaseDetail, 'id' | 'profile' | 'cluster_name' | 'expires_at'>,
  kubeconfigPath: string,
): Readonly<Record<string, string>> {
  return {
    KUBECONFIG: kubeconfigPath,
    KOBE_LEASE_ID: lease.id,
    KOBE_POOL: lease.profile,
    ...(lease.cluster_name === undefined ? {} : { KOBE_CLUSTER: lease.cluster_name }),
    ...(lease.expires_at === undefined ? {} : { KOBE_EXPIRES_AT: lease.expires_at }),
  }
}

export const DOTENV_FORMATS = ['shell', 'plain'] as const

/**
 * Replaces our variables and preserves every other byte. `shell` quotes the values that need it; `plain` is for readers
 * that would take the quotes for a part of the value. Throws `KobeError` `file`.
 */
export function writeDotenv(
  { cwd, env }: Pick<CommandContext, 'cwd' | 'env'>,
  { file, format }: { readonly file: string; readonly format: string | undefined },
  variables: Readonly<Record<string, string>>,
): void {
  const path = resolve(cwd, file)
  const isGithub = env.githubEnv !== undefined && resolve(cwd, env.githubEnv) === path
  const isPlain = format === undefined ? isGithub : format === 'plain'
  const { text, encode } = decodeText(writing(path, () => contentOf(path)) ?? Buffer.alloc(0))
  const assignments = Object.entries(variables).map(([name, value]) => {
    if (/[\r\n]/.test(value)) throw new UserError(`cannot write ${name} to ${file}: its value has a line break`)
    return `${name}=${isPlain ? value : quoted(value)}`
  })
  // In GitHub's file the last assignment wins, and a line that looks like one may be part of a multi-line value.
  saveFile(path, encode(assignments.reduce(isGithub ? append : replaceOrAppend, text)))
}

function append(text: string, assignment: string): string {
  const eol = text.includes('\r\n') ? '\r\n' : '\n'
  return `${text}${text === '' || text.endsWith('\n') ? '' : eol}${assignment}${eol}`
}

function replaceOrAppend(text: string, assignment: string): string {
  const existing = new RegExp(`^([ \\t]*(?:export +)?)${assignment.split('=', 1)[0]} *=.*`, 'gm')
  return existing.test(text)
    ? text.replace(existing, (_, start: string) => start + assignment)
    : append(text, assignment)
}
