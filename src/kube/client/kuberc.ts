/** Applies the policy for credential plugins that kubectl reads from `~/.kube/kuberc`. */

import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import { errorMessage } from '../../base/error-message.ts'
import { decodeText } from '../../base/text-encoding.ts'
import { readBoundedFile } from '../../net/bounded-read.ts'
import { findProgram } from '../../net/find-program.ts'
import { type Fields, fieldsOf, text } from './kubeconfig-fields.ts'

/** A file may have one document for each version of the format. Only these versions have the policy. */
const VERSIONS = ['kubectl.config.k8s.io/v1', 'kubectl.config.k8s.io/v1beta1']

function readPreferences(path: string): Fields {
  const documents = parseAllDocuments(decodeText(readBoundedFile(path)).text, { prettyErrors: false })
  const [error] = documents.flatMap(({ errors }) => errors)
  if (error !== undefined) throw error
  const all = documents.map((document) => fieldsOf(document.toJS()))
  return all.find(({ apiVersion }) => VERSIONS.includes(String(apiVersion))) ?? {}
}

/** An entry allows a plugin if both have the same name, or if both lead to the same file. */
function allows(entry: Fields, command: string): boolean {
  const allowed = text(entry, 'command') ?? text(entry, 'name') ?? ''
  const file = findProgram(command, '.')
  return allowed === command || (file !== undefined && file === findProgram(allowed, '.'))
}

function refusalBy(preferences: Fields, command: string, path: string): string | undefined {
  const policy = text(preferences, 'credentialPluginPolicy') ?? 'AllowAll'
  const allowlist = [preferences['credentialPluginAllowlist'] ?? []].flat().map(fieldsOf)
  if (policy !== 'Allowlist' && allowlist.length > 0)
    return `may not run, because ${path} has a credentialPluginAllowlist without credentialPluginPolicy: Allowlist`
  if (policy === 'AllowAll') return undefined
  if (policy !== 'Allowlist') return `may not run, because ${path} has credentialPluginPolicy: ${policy}`
  if (allowlist.some((entry) => allows(entry, command))) return undefined
  return `may not run, because the credentialPluginAllowlist of ${path} lacks it`
}

/** Returns why the plugin must not run, as the end of a sentence about it. A policy that cannot be read allows no plugin. */
export function refusalByKuberc(command: string): string | undefined {
  // biome-ignore lint/style/noProcessEnv: the policy belongs to the environment that the plugin would inherit.
  const named = process.env['KUBERC']
  const path = named || join(homedir(), '.kube', 'kuberc')
  if (named === 'off' || (!named && !existsSync(path))) return undefined
  try {
    return refusalBy(readPreferences(path), command, path)
  } catch (error) {
    return `may not run, because the policy for plugins in ${path} cannot be read: ${errorMessage(error)}`
  }
}
