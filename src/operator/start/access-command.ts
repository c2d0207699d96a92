/** The part of `kobe cluster create --admin-kubeconfig` that talks to the cluster. It runs on the user's machine. */
import { stringify } from 'yaml'
import { SECRETS } from '../../api/builtin/core.ts'
import { NODES } from '../../api/builtin/node.ts'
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
  /** The API server at which the account's token is used, if it differs from the kubeconfig's. `ca` is that server's CA, in PEM. */
  readonly server: string | undefined
  readonly ca: string | undefined
  readonly isInteractive: boolean
  readonly signal: AbortSignal
}

interface Refusal {
  readonly why: string
  readonly fix: string
}

const TOKEN_WAIT_MS = 30_000
/** How long a new token is retried before it counts as refused. An API server may take a moment to accept it. */
const TRIAL_MS = 3_000
const POLL_MS = 200

export const accessManifests = (needs: AccountNeeds): object[] => renderAccount(needs).map(({ manifest }) => manifest)

/** Creates or updates Kobe's ServiceAccount in the cluster, and returns a kubeconfig for it, or the reason why that failed. */
export async function grantAccess(
  needs: AccountNeeds,
  options: AccessOptions,
): Promise<{ readonly server: string; readonly kubeconfig: string } | Refusal> {
  try {
    const { kubeconfigPath, isInteractive, signal } = options
    const client = createKubeClient({ kubeconfigPath, env: processEnv(), console: { isInteractive, signal } })
    return await setUp(client, needs, options).finally(client.close)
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

type Endpoint = Pick<Connection, 'server' | 'trust' | 'proxyUrl'>

function endpointOf({ kubeconfigPath, server, ca }: AccessOptions): Endpoint {
  const admin = kubeconfigConnection(readKubeconfigFile(kubeconfigPath), systemClock)
  if (!isHttpsUrl(admin.server))
    throw new KubeconfigError('kubeconfig: clusters[].cluster.server must begin with https://')
  const trust = ca === undefined ? admin.trust : { ca }
  return server === undefined ? { ...admin, trust } : { server, trust }
}

function withoutUser(url: string): string {
  const { protocol, host, pathname } = new URL(url)
  return `${protocol}//${host}${pathname}`
}

/**
 * Reports whether the server keeps answering the token with 401. Other errors do not count, because the operator may be
 * able to reach a server that this machine cannot.
 */
async function isTokenRefused(kubeconfig: string): Promise<boolean> {
  const client = createKubeClient({ kubeconfig, env: processEnv(), requestTimeoutMs: TRIAL_MS })
  try {
    for (const deadline = systemClock.monotonic() + TRIAL_MS; systemClock.monotonic() < deadline;) {
      const answer = await client.list(NODES, { limit: 1 }).catch((error: unknown) => error)
      if (!isKubeError(answer, 'Unauthorized')) return false
      await systemClock.after(POLL_MS)
    }
    return true
  } finally {
    client.close()
  }
}

async function setUp(client: KubeClient, needs: AccountNeeds, options: AccessOptions): ReturnType<typeof grantAccess> {
  const endpoint = endpointOf(options)
  const isNew = (await getIfPresent(client, SECRETS, ACCOUNT)) === undefined
  const token = await applyAccount(client, renderAccount(needs), options.signal)
  if (typeof token !== 'string') return token
  const server = new URL(endpoint.server).origin
  const kubeconfig = kubeconfigFor(endpoint, token)
  if (!(await isTokenRefused(kubeconfig))) return { server, kubeconfig }
  // Revoke the token only if this command created it. An existing token may be in use at another address.
  if (isNew) await client.delete(SECRETS, ACCOUNT)
  return {
    why: `${server} refuses the account's token, as a proxy such as Rancher's does${isNew ? '; the token was revoked' : ''}`,
    fix: "name the API server's own address and CA with --account-server and --account-ca-file",
  }
}

/** Applies the account's objects and waits for its token. Returns a refusal if an object of the same name belongs to somebody else. */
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
  for (const deadline = systemClock.monotonic() + TOKEN_WAIT_MS; systemClock.monotonic() < deadline;) {
    const token = secretText(await client.get(SECRETS, ACCOUNT), 'token')
    if (token) return token
    await systemClock.after(POLL_MS, signal)
    signal.throwIfAborted()
  }
  const why = `the cluster put no token into the Secret ${ACCOUNT.namespace}/${ACCOUNT.name}`
  return { why, fix: 'check that its controller manager runs, and run the command again' }
}

/**
 * Returns a kubeconfig that authenticates with the account's token.
 * IMPORTANT: only the addresses and the trust settings are copied from the administrator's kubeconfig, never its
 * credentials.
 */
function kubeconfigFor(
  { server, proxyUrl, trust: { ca, servername, rejectUnauthorized } }: Endpoint,
  token: string,
): string {
  const { name } = ACCOUNT
  // Keep only the certificates, because a CA file may also contain a private key.
  const certificates = ca?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  const cluster = {
    server: withoutUser(server),
    'certificate-authority-data': certificates ? btoa(`${certificates.join('\n')}\n`) : undefined,
    'tls-server-name': servername,
    'proxy-url': proxyUrl && withoutUser(proxyUrl),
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
