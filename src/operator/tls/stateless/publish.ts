/**
 * Publishes the operator's address, its CA and the admin token for clients. The Helm chart creates the admin Secret and
 * the ConfigMaps without these values. An object that does not exist was disabled by the user, and is skipped.
 */

import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { CONFIG_MAPS, SECRETS, SERVICES, type Secret } from '../../../api/builtin/core.ts'
import { apiVersionOf, type KubeObject, ownerReference, type ResourceType } from '../../../api/resource.ts'
import { POLICY_TOKEN_KEY } from '../../../api/v1alpha1/labels.ts'
import { ACCESS_POLICIES } from '../../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { fenceOf } from '../../../kube/fenced-patch.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../../kube/secret-data.ts'
import { hostOf } from '../../../net/proxy.ts'
import { isUsable } from '../serving-certificate.ts'
import type { Exposure, StatelessContext } from './exposure.ts'
import { ADMIN, CLIENT_CONFIG_MAP, INGRESS_SECRET, PORT_FORWARD_URL, PUBLIC_URL_ANNOTATION, SERVICE } from './names.ts'

export async function publishAdmin(context: StatelessContext, exposure: Exposure): Promise<void> {
  const { client, namespace, publicUrl = '', tlsSecret = '', tlsOffload } = context
  const secret = await getIfPresent(client, SECRETS, { namespace, name: ADMIN })
  const rules = secretText(secret, 'rules.json')
  if (secret === undefined || rules === undefined) return
  await applyAdminPolicy(client, secret, JSON.parse(rules))
  // Publish only if this replica has the chart's current settings, so that an old leader cannot restore the old address during an upgrade.
  const settings: unknown = JSON.parse(secretText(secret, 'settings.json') ?? '{}')
  if (!isDeepStrictEqual(settings, { publicUrl, tlsSecret, tlsOffload })) return
  const { tls, serviceUrl, addressPending } = exposure
  const token = secretText(secret, POLICY_TOKEN_KEY) ?? randomBytes(32).toString('hex')
  const target =
    tls.publicUrl === serviceUrl
      ? { endpoint: PORT_FORWARD_URL, ca_data: tls.internal.ca }
      : { endpoint: tls.publicUrl, ca_data: tls.ca }
  const config = JSON.stringify({ current_target: SERVICE, targets: { [SERVICE]: { ...target, token } } })
  const data = encodeSecretData({ [POLICY_TOKEN_KEY]: token, 'config.json': config })
  await fill(client, SECRETS, secret, addressPending ? { ...data, 'config.json': null } : data)
}

/**
 * Applies the AccessPolicy for the admin token. The chart cannot, because Helm cannot create an object in the release
 * that installs its CRD. The Secret owns the policy, so the two are deleted together.
 */
async function applyAdminPolicy(client: KubeClient, secret: Secret, rules: unknown): Promise<void> {
  const body = {
    apiVersion: apiVersionOf(ACCESS_POLICIES),
    kind: ACCESS_POLICIES.kind,
    metadata: { ...refOf(secret), ownerReferences: [ownerReference(SECRETS, secret.metadata)] },
    spec: { auth: { token: { secretRef: ADMIN } }, rules },
  }
  await client.patch(ACCESS_POLICIES, refOf(secret), { type: 'apply', body }, { force: true })
}

export async function publishIngressCertificate(context: StatelessContext, { tls, service }: Exposure): Promise<void> {
  const { client, namespace, clock, publicUrl, tlsSecret, tlsOffload } = context
  if (publicUrl === undefined || tlsSecret !== undefined || tlsOffload) return
  // During an upgrade, a leader that still has the old public URL must not restore the certificate for that URL.
  if ((service.metadata.annotations?.[PUBLIC_URL_ANNOTATION] ?? publicUrl) !== publicUrl) return
  const ref = { namespace, name: INGRESS_SECRET }
  const secret = await getIfPresent(client, SECRETS, ref)
  const { ca, cert, key } = tls.internal
  const stored = { ca, cert: secretText(secret, 'tls.crt') ?? '', key: secretText(secret, 'tls.key') ?? '' }
  // Keep a usable certificate from another replica, because a change makes ingress controllers reload.
  if (secretText(secret, 'ca.crt') === ca && isUsable(stored, [hostOf(new URL(publicUrl))], clock.now())) return
  const metadata = { ...ref, ownerReferences: [ownerReference(SERVICES, service.metadata)] }
  const data = encodeSecretData({ 'ca.crt': ca, 'tls.crt': cert, 'tls.key': key })
  const body = { apiVersion: 'v1', kind: SECRETS.kind, type: 'kubernetes.io/tls', metadata, data }
  await client.patch(SECRETS, ref, { type: 'apply', body }, { force: true })
}

export async function publishClientConfig(client: KubeClient, namespace: string, exposure: Exposure): Promise<void> {
  const configMap = await getIfPresent(client, CONFIG_MAPS, { namespace, name: CLIENT_CONFIG_MAP })
  if (configMap === undefined) return
  await fill(client, CONFIG_MAPS, configMap, { endpoint: exposure.serviceUrl, 'ca.crt': exposure.tls.internal.ca })
}

async function fill<T extends KubeObject & { data?: Record<string, string> }>(
  client: KubeClient,
  type: ResourceType<T>,
  object: T,
  data: Readonly<Record<string, string | null>>,
): Promise<void> {
  if (Object.entries(data).every(([key, value]) => (object.data?.[key] ?? null) === value)) return
  try {
    await client.patch(type, refOf(object), { type: 'merge', body: { metadata: fenceOf(object), data } })
  } catch (error) {
    // On a conflict, another replica wrote first and its token is kept. The next refresh checks again.
    if (!isKubeError(error, 'Conflict')) throw error
  }
}
