/** Runs Kobe's embedded API server in place of the kube-apiserver binary that envtest starts. */

import { join } from 'node:path'
import { codeOf } from '../../base/error-code.ts'
import { errorMessage } from '../../base/error-message.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { processEnv, readWebhookAllow } from '../../config.ts'
import { readBoundedFile } from '../../net/bounded-read.ts'
import {
  ADMISSION_PLUGINS,
  type ControlPlaneOptions,
  createPki,
  servedRelease,
  startControlPlane,
} from '../standalone/index.ts'
import { askForDataDir, endWithEtcd } from './etcd.ts'
import { type Flags, lastOf, listOf, required } from './flags.ts'
import { missingParts, SERVICE_RANGE, unsupportedFlags } from './server-flags.ts'
import { type Report, type Setup, Unsupported } from './setup.ts'

const ON_REQUEST = 'OwnerReferencesPermissionEnforcement'

export async function serveApi(flags: Flags, setup: Setup, report: Report): Promise<void> {
  const refused = unsupportedFlags(new Map([...flags].filter(([name]) => !setup.ignoredFlags.includes(name))))
  if (refused.length > 0) throw new Unsupported(`Kobe's API server does not support ${refused.join(', ')}`)
  const disabled = listOf(flags, 'disable-admission-plugins')
  const both = listOf(flags, 'enable-admission-plugins').find((name) => disabled.includes(name))
  if (both) throw new Unsupported(`${both} is in both --enable-admission-plugins and --disable-admission-plugins`)
  const options = {
    ...(await optionsOf(flags, setup)),
    onError: (error: unknown, context: string) => report('failed', `${context}: ${errorMessage(error)}`),
  }
  for (const part of missingParts(flags)) report('missing', part)
  endWithEtcd(flags)
  const { url } = await startControlPlane(options).catch((error: unknown) => {
    throw codeOf(error) === 'Locked' ? new Unsupported('two API servers cannot share one etcd') : error
  })
  report('started', `${servedRelease().version} ${url}`)
}

async function optionsOf(flags: Flags, { garbageCollection, workloads }: Setup): Promise<ControlPlaneOptions> {
  const read = (path: string) => readBoundedFile(path).toString()
  const serving = (flag: string, file: string) => read(lastOf(flags, flag) ?? join(required(flags, 'cert-dir'), file))
  const clientCa = lastOf(flags, 'client-ca-file')
  const signingKey = lastOf(flags, 'service-account-signing-key-file')
  const disabled = [
    ...listOf(flags, 'disable-admission-plugins'),
    ...[ON_REQUEST].filter((name) => !listOf(flags, 'enable-admission-plugins').includes(name)),
    // Without the workload controllers, nothing removes this plugin's finalizers, so a namespace with a claim could never be deleted.
    ...(garbageCollection && !workloads ? ['StorageObjectInUseProtection'] : []),
    // Nothing would remove the not-ready taint that this plugin adds to the simulated nodes.
    ...(workloads ? ['TaintNodesByCondition'] : []),
  ]
  return omitUndefined<ControlPlaneOptions>({
    host: lastOf(flags, 'bind-address') || undefined,
    port: Number(required(flags, 'secure-port')),
    storage: { type: 'sqlite', path: join(await askForDataDir(flags), 'kobe.db') },
    tls: { cert: serving('tls-cert-file', 'apiserver.crt'), key: serving('tls-private-key-file', 'apiserver.key') },
    // Without --client-ca-file, a new CA is used and its key discarded, so that no client certificate is accepted.
    clientCa: clientCa ? read(clientCa) : (await createPki({ hosts: [] })).caCert,
    serviceAccountKey: signingKey && read(signingKey),
    serviceAccountIssuer: flags.get('service-account-issuer')?.[0],
    serviceRange: listOf(flags, 'service-cluster-ip-range').findLast((range) => SERVICE_RANGE.test(range)),
    admissionPlugins: Object.fromEntries(ADMISSION_PLUGINS.map((name) => [name, !disabled.includes(name)])),
    garbageCollection: garbageCollection || workloads,
    workloads,
    controllers: workloads,
    furnishNamespaces: workloads,
    webhooks: {
      allow: readWebhookAllow(processEnv(), true),
      advice: 'add its address to KOBE_WEBHOOK_ALLOW',
      unserved: 'fail',
    },
  })
}
