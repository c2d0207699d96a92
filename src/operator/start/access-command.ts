/** The part of `kobe cluster create --admin-kubeconfig` that talks to the cluster. It runs on the user's machine. */
import { stringify } from 'yaml'
import { SECRETS } from '../../api/builtin/core.ts'
import { processEnv } from '../../config.ts'
import {
  ACCOUNT,
  type AccountNeeds,
  type AccountObject,
  isOfAccount,
  renderAccount,
} from '../../core/access/cluster-account.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { type Connection, KubeconfigError } from '../../kube/client/connection.ts'
import { createKubeClient } from '../../kube/client/kube-client.ts'
import { kubeconfigConnection, readKubeconfigFile } from '../../kube/client/kubeconfig.ts'
import { isHttpsUrl } from '../../kube/client/kubeconfig-check.ts'
import { systemClock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'

interface AccessOptions {
  readonly kubeconfigPath: string
  readonly signal: AbortSignal
}

interface Refusal {
  readonly why: string
  readonly fix: string
}

const TOKEN_WAIT_MS = 30_000
const POLL_MS = 200

export const accessManifests = (needs: AccountNeeds): object[] => renderAccount(needs).map(({ manifest }) => manifest)

/** Creates or updates the account, and returns a kubeconfig for it. */
export async function grantAccess(
  needs: AccountNeeds,
  { kubeconfigPath, signal }: AccessOptions,
): Promise<{ readonly server: string; readonly kubeconfig: string } | Refusal> {
  try {
    const { server, trust } = kubeconfigConnection(readKubeconfigFile(kubeconfigPath), systemClock)
    if (!isHttpsUrl(server)) throw new KubeconfigError('kubeconfig: clusters[].cluster.server must begin with https://')
    const client = createKubeClient({ kubeconfigPath, env: processEnv() })
    const token = await applyAccount(client, renderAccount(needs), signal).finally(() => client.close())
    // The URL may contain a user and a password.
    const { origin, pathname } = new URL(server)
    return typeof token === 'string'
      ? { server: origin, kubeconfig: kubeconfigFor(origin + pathname, trust, token) }
      : token
  } catch (error) {
    if (isKubeError(error, 'Conflict'))
      return { why: error.message, fix: 'somebody has changed that object; delete it and run the command again' }
    if (!isKubeError(error) && !(error instanceof KubeconfigError)) throw error
    return {
      why: error.message,
      fix: "check that the kubeconfig's current context is an administrator of the cluster, and run the command again",
    }
  }
}

/** Returns the account's token. */
async function applyAccount(
  client: KubeClient,
  objects: readonly AccountObject[],
  signal: AbortSignal,
): Promise<string | Refusal> {
  for (const { type, manifest } of objects) {
    const present = await getIfPresent(client, type, manifest.metadata)
    if (present === undefined || isOfAccount(present)) continue
    const why = `${type.kind} ${manifest.metadata.name} exists, and this command did not create it`
    return { why, fix: 'remove it, or register an account of your own with --kubeconfig' }
  }
  for (const { type, manifest } of objects)
    await client.patch(
      type,
      manifest.metadata,
      { type: 'apply', body: manifest },
      { fieldManager: ACCOUNT.name, signal },
    )
  for (const deadline = systemClock.monotonic() + TOKEN_WAIT_MS; systemClock.monotonic() < deadline; ) {
    const token = secretText(await client.get(SECRETS, ACCOUNT), 'token')
    if (token) return token
    await systemClock.after(POLL_MS, signal)
    signal.throwIfAborted()
  }
  const why = `the cluster put no token into the Secret ${ACCOUNT.namespace}/${ACCOUNT.name}`
  return { why, fix: 'check that its controller manager runs, and run the command again' }
}

/** IMPORTANT: only the address and the trust settings are taken from the administrator's kubeconfig. */
function kubeconfigFor(
  server: string,
  { ca, servername, rejectUnauthorized }: Connection['trust'],
  token: string,
): string {
  const { name } = ACCOUNT
  // A CA file may also hold a private key.
  const certificates = ca?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  const cluster = {
    server,
    'certificate-authority-data': certificates ? btoa(`${certificates.join('\n')}\n`) : undefined,
    'tls-server-name': servername,
    'insecure-skip-tls-verify': rejectUnauthorized === false || undefined,
  }
  return stringify({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    'current-context': name,
  })
}
