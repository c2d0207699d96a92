/** The CA that all replicas share through a Secret. */
import { SECRETS } from '../../api/core-resources.ts'
import { ConfigError } from '../../config.ts'
import { createPki } from '../../control-plane/index.ts'
import type { KubeClient } from '../../kube/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../kube/secret-data.ts'
import { CA_SECRET } from './names.ts'

export interface Authority {
  readonly caCert: string
  readonly caKey: string
}

/** @param known the CA in use; it is stored again if the Secret was deleted, because every kubeconfig trusts it */
export async function ensureSharedAuthority(
  client: KubeClient,
  namespace: string,
  known?: Authority,
): Promise<Authority> {
  const ref = { namespace, name: CA_SECRET }
  const secret = await getIfPresent(client, SECRETS, ref)
  const [caCert, caKey] = [secretText(secret, 'ca.crt'), secretText(secret, 'ca.key')]
  if (caCert !== undefined && caKey !== undefined) return { caCert, caKey }
  if ((caCert ?? caKey) !== undefined) {
    throw new ConfigError(`Secret ${CA_SECRET} has only one of ca.crt and ca.key; restore it, or delete it`)
  }
  const authority = known ?? (await createPki({ commonName: 'kobe', hosts: [] }))
  const data = encodeSecretData({ 'ca.crt': authority.caCert, 'ca.key': authority.caKey })
  try {
    if (secret === undefined) await client.create(SECRETS, { metadata: ref, data })
    else await client.patch(SECRETS, ref, { type: 'merge', body: { metadata: fenceOf(secret), data } })
    return authority
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists', 'Conflict')) throw error
    return await ensureSharedAuthority(client, namespace, authority)
  }
}
