/** Connects to the API servers of a ManagedCluster. */
import { NODES } from '../api/builtin/node.ts'
import { KUBECONFIG_KEY } from '../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../api/v1alpha1/managed-cluster.ts'
import { errorMessage } from '../base/error-message.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { processEnv } from '../config.ts'
import type { ClosableClient } from '../controllers/cluster/sessions.ts'
import type { ControllerCaches, ControllerDeps } from '../controllers/deps.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { KubeconfigError } from '../kube/client/connection.ts'
import { createFallbackClient, type FallbackOptions } from '../kube/client/fallback-client.ts'
import { connectionOf, createKubeClient, type KubeClientOptions } from '../kube/client/kube-client.ts'
import { parseKubeconfig } from '../kube/client/kubeconfig.ts'
import { isHttpsUrl, refusedField } from '../kube/client/kubeconfig-check.ts'
import { readClusterSecret, UnusableSecret } from '../kube/cluster-secret.ts'
import { isKubeError, KubeError } from '../kube/errors.ts'
import type { Log } from '../kube/log.ts'
import { objectKey } from '../kube/object-key.ts'
import type { ClientAt } from '../providers/provider.ts'
import { KOBE_VERSION } from '../version.ts'

const userAgent = `kobe/${KOBE_VERSION}`
/** How long `tryKubeconfig` waits for the cluster. The limit is short because an HTTP request waits for the result. */
const TRIAL_SECONDS = 3

/**
 * Returns a client for a ManagedCluster, which falls back to the other endpoints in its spec if one API server fails.
 * @throws KubeconfigError if the kubeconfig is unusable, or KubeError if its Secret cannot be read
 */
export async function connectCluster(
  host: KubeClient,
  cluster: ManagedCluster,
  probing: FallbackOptions,
  log: Log,
): Promise<ClosableClient> {
  const { inCluster, endpoints } = cluster.spec.connection
  // An in-cluster connection reuses the operator's shared client, so closing the connection must do nothing.
  const keep = (): void => undefined
  if (inCluster === true)
    return Object.assign(createFallbackClient([{ ...host, close: keep, disconnect: keep }], probing), {
      clientAt: clientsWith({ inCluster }),
    })
  const kubeconfig = await kubeconfigOf(host, cluster)
  const secure = endpoints.filter(isHttpsUrl)
  if (secure.length < endpoints.length)
    log.warn(
      { cluster: objectKey(cluster) },
      'skipping the entries of spec.connection.endpoints that are not https URLs',
    )
  const clients = [undefined, ...secure].map((server) =>
    createKubeClient(omitUndefined({ kubeconfig, userAgent, env: processEnv(), server })),
  )
  return Object.assign(createFallbackClient(clients, probing), { clientAt: clientsWith({ kubeconfig }) })
}

/**
 * Returns a factory of clients that use these credentials at another API server address of the same cluster.
 * IMPORTANT: the address comes from the cluster's objects and is not trusted. The factory returns undefined unless the
 * server's certificate will be verified against the cluster's own CA.
 */
export const clientsWith =
  (credentials: KubeClientOptions): ClientAt =>
  (server) => {
    const options = { ...credentials, userAgent, env: processEnv(), server }
    if (credentials.inCluster && options.env['KUBERNETES_SERVICE_HOST'] === undefined) return undefined
    const { ca, rejectUnauthorized } = connectionOf(options).trust
    return ca === undefined || rejectUnauthorized === false ? undefined : createKubeClient(options)
  }

async function kubeconfigOf(host: KubeClient, { metadata, spec }: ManagedCluster): Promise<string> {
  const secret = await readClusterSecret(host, metadata, spec.connection.kubeconfigSecretRef?.name ?? '')
  try {
    const text = secret.text(KUBECONFIG_KEY)
    // Check an uploaded kubeconfig again, because it may have been stored by a release with less strict rules.
    const refused = secret.isUpload ? refusedField(parseKubeconfig({ text })) : undefined
    if (refused !== undefined) throw new KubeconfigError(`kubeconfig: ${refused}`)
    return text
  } catch (cause) {
    throw cause instanceof UnusableSecret ? new KubeconfigError(cause.message, { cause }) : cause
  }
}

export const cachedKubeconfig = (
  { secrets }: ControllerCaches,
  { metadata, spec }: ManagedCluster,
): string | undefined =>
  secrets.get(metadata.namespace, spec.connection.kubeconfigSecretRef?.name ?? '')?.data?.[KUBECONFIG_KEY]

/** Wakes the controllers of a cluster when the Secret with its kubeconfig changes. */
export function followKubeconfigs({ caches, sessions }: ControllerDeps): void {
  caches.secrets.on(({ object: { metadata } }) => {
    for (const cluster of caches.clusters.list())
      if (cluster.spec.connection.kubeconfigSecretRef?.name === metadata.name) sessions.notify(objectKey(cluster))
  })
}

/** Lists one node, and returns the error if that fails. The kubeconfig must have passed `refuseKubeconfig`. */
export async function tryKubeconfig(kubeconfig: string): Promise<KubeError | undefined> {
  const client = createKubeClient({ kubeconfig, userAgent, env: processEnv() })
  const signal = AbortSignal.timeout(TRIAL_SECONDS * 1_000)
  try {
    await client.list(NODES, { limit: 1, signal })
    return undefined
  } catch (error) {
    if (signal.aborted) return new KubeError('Timeout', `no answer within ${TRIAL_SECONDS} seconds`)
    return isKubeError(error) ? error : new KubeError('Unknown', errorMessage(error))
  } finally {
    client.close()
  }
}
