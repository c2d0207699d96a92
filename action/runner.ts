import { printable } from '../src/base/control-characters.ts'
import type { KobeError } from '../src/client/errors.ts'
import type { Credentials } from '../src/client/transport.ts'

type Values = Readonly<Record<string, string>>

/** What differs between CI systems. */
export interface Runner {
  /** Undefined if it is empty. */
  input(name: string): string | undefined
  /** The job's own identity, for an endpoint without a token. */
  credentials(audience: string | undefined): Credentials
  /** Whether the job was given such an identity. */
  readonly hasIdToken: boolean
  /** A process that lives exactly as long as the job, if one is known. */
  readonly jobPid: number | undefined
  /** What the lease records about the job. */
  readonly metadata: Values
  /** In the post step, a folder that `saveFolder` was given. */
  readonly savedFolder: string | undefined
  readonly temporaryFolder: string | undefined
  /** Where the post step of a failed job writes its report. */
  readonly reportDir: string | undefined
  saveFolder(folder: string): void
  /** Keeps a secret out of the job's log. */
  mask(secret: string): void
  /** Passes variables, outputs and a folder for the PATH on to later steps. */
  publish(
    folder: string,
    values: { readonly variables: Values; readonly outputs: Values; readonly path?: string },
  ): void
  report(level: 'info' | 'warning' | 'error', text: string): void
}

export const explain = ({ message, why, fix }: KobeError): string =>
  [message, why && `why: ${why}`, fix && `fix: ${fix}`].filter(Boolean).join('; ')

/** A runner takes `::` at the start of a line, and `##[` anywhere, for a command. Text from a server must be neither. */
export const logLine = (text: string): string => `kobe: ${printable(text).replaceAll('##[', '## [')}`

export const isOn = (runner: Runner, name: string): boolean =>
  (runner.input(name)?.toLowerCase() ?? 'false') !== 'false'
