/**
 * Obtains the kubeconfig that `kobe cluster create` and `kobe cluster set` upload, either from a file or by setting up
 * a ServiceAccount.
 */

import { resolve } from 'node:path'
import { DEFAULT_ROOM } from '../../../api/v1alpha1/make-room.ts'
import { isRecord } from '../../../base/is-record.ts'
import { MAX_UPLOAD_BYTES } from '../../../base/size-limits.ts'
import { parseCertificates, readUserFile } from '../../../client/user-file.ts'
import { parseYaml } from '../../../client/user-yaml.ts'
import { type CommandContext, type CommandInput, stringOption } from '../../define-command.ts'
import { UserError, usageError } from '../../user-error.ts'
import type { ClusterDescription } from './cluster-file.ts'

/**
 * Loads the code that sets up the ServiceAccount. The import is lazy because it pulls in a Kubernetes client, which
 * most commands do not need.
 */
const loadAccess = () => import('../../../operator/start/access-command.ts')

/** Returns the text of a kubeconfig file. The file is also parsed here, so that a YAML error is reported with its line number. */
export async function readKubeconfig(path: string, cwd: string): Promise<string> {
  const file = readUserFile(path, { flag: '--kubeconfig', cwd, maxBytes: MAX_UPLOAD_BYTES })
  await parseYaml(file)
  return file.text
}

function needsOf(input: CommandInput, { provider, healthChecks, hooks = [], drain }: ClusterDescription) {
  const room = isRecord(drain) ? drain['makeRoom'] : undefined
  const { namespace = 'kube-system' } = isRecord(provider['reboot']) ? provider['reboot'] : {}
  return {
    rebootNamespace: provider.type === 'reboot' ? String(namespace) : undefined,
    hookNamespaces: [hooks]
      .flat()
      .filter(isRecord)
      .map((hook) => String(hook['namespace'] ?? 'kube-system')),
    jobChecks: [healthChecks].flat().some((check) => isRecord(check) && check['type'] === 'job'),
    startFirst: input.options.startFirst === true,
    roomNamespace: isRecord(room) ? String(room['namespace'] ?? DEFAULT_ROOM.namespace) : undefined,
  }
}

export async function printAccess(
  { output, format }: CommandContext,
  input: CommandInput,
  cluster: ClusterDescription,
): Promise<undefined> {
  const items = (await loadAccess()).accessManifests(needsOf(input, cluster))
  await output.data({ apiVersion: 'v1', kind: 'List', items }, format === 'json' ? 'json' : 'yaml')
}

/** Creates Kobe's ServiceAccount in the cluster with the credentials of `--admin-kubeconfig`, and returns a kubeconfig for that account. */
export async function setUpAccess(
  context: CommandContext,
  input: CommandInput,
  cluster: ClusterDescription,
): Promise<string> {
  const { cwd, signal, output } = context
  const kubeconfigPath = resolve(cwd, stringOption(input, 'adminKubeconfig') ?? '')
  const server = stringOption(input, 'accountServer')
  const caFile = stringOption(input, 'accountCaFile')
  if (server !== undefined && URL.parse(server)?.protocol !== 'https:')
    throw usageError('--account-server is not an https URL', 'write it like https://192.0.2.10:6443')
  const ca =
    caFile === undefined ? undefined : parseCertificates(readUserFile(caFile, { flag: '--account-ca-file', cwd }))
  const options = { kubeconfigPath, server, ca, signal, isInteractive: context.ask !== undefined }
  const result = await (await loadAccess()).grantAccess(needsOf(input, cluster), options)
  if ('why' in result) throw new UserError("cannot set up Kobe's account in the cluster", result)
  output.hint(`the ServiceAccount kobe-access and its roles are set up in ${result.server}`)
  return result.kubeconfig
}
