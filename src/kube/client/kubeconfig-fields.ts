/** Reads the fields of a parsed kubeconfig, and the files that they name. */

import { isAbsolute, join } from 'node:path'
import { codeOf } from '../../base/error-code.ts'
import { decodeText } from '../../base/text-encoding.ts'
import { isTooLarge, readBoundedFile } from '../../net/bounded-read.ts'
import { shownPath } from '../../net/shown-path.ts'
import { KubeconfigError } from './connection.ts'

export type Fields = Record<string, unknown>

export interface KubeconfigSource {
  /** The YAML or JSON text. */
  readonly text: string
  /** The folder against which relative file names are resolved. The default is the working directory. */
  readonly directory?: string
  readonly origin?: KubeconfigOrigin | undefined
}

/** The files that a kubeconfig was read from, in which its user's login can change while Kobe works. */
export interface KubeconfigOrigin {
  /** Returns the kubeconfig as the files have it now, with absolute paths. */
  read(): string
  /**
   * Calls `renew` with the `auth-provider.config` that the files have for a user now, and stores the fields that it
   * returns. No other Kobe renews that login meanwhile, because many issuers end a session whose refresh token is used twice.
   */
  renewLogin(
    user: string,
    renew: (stored: Fields, requireStorable: () => Promise<void>) => Promise<Fields | undefined>,
  ): Promise<Fields>
}

export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : {}
}

export function text(fields: Fields, name: string): string | undefined {
  const value = fields[name]
  return typeof value === 'string' && value !== '' ? value : undefined
}

export interface Reader {
  path(file: string): string
  /**
   * Returns the PEM text from the base64 field `<name>-data`, or from the file that the field `<name>` names. Returns
   * undefined if neither is set.
   */
  pem(fields: Fields, name: string): string | undefined
}

export function readerOf(directory: string | undefined): Reader {
  const path = (file: string): string => (isAbsolute(file) || directory === undefined ? file : join(directory, file))
  return {
    path,
    pem(fields, name) {
      const data = text(fields, `${name}-data`)
      if (data !== undefined) return Buffer.from(data, 'base64').toString('utf8')
      const file = text(fields, name)
      if (file === undefined) return undefined
      try {
        return decodeText(readBoundedFile(path(file))).text
      } catch (cause) {
        if (isTooLarge(cause))
          throw new KubeconfigError(`kubeconfig: ${name}: ${cause.message}: check that it is the right file`)
        throw new KubeconfigError(`kubeconfig: ${name}: cannot read ${shownPath(path(file))}: ${codeOf(cause)}`)
      }
    },
  }
}
