/** The Secrets that a provider block refers to. */
import { API_KEY, type CloudStackSettings, SECRET_KEY } from '../../api/v1alpha1/cloudstack-settings.ts'
import type { ManagedClusterSpec } from '../../api/v1alpha1/managed-cluster.ts'
import { parseCloudStackSettings } from '../../api/v1alpha1/parse-cloudstack-settings.ts'
import { invalid } from './webhook-credentials.ts'

export interface SecretUse {
  /** Below `provider`. */
  readonly field: string
  readonly name: string
  readonly key: string
}

/** `keys` is for references that name none. */
const uses = (field: string, ref: { name: string; key?: string } | undefined, ...keys: string[]): SecretUse[] =>
  ref === undefined ? [] : keys.concat(ref.key ?? []).map((key) => ({ field, name: ref.name, key }))

/** @throws ApiError if the block is incomplete */
export function providerSecrets({ type, webhook, cloudstack }: ManagedClusterSpec['provider']): SecretUse[] {
  if (type === 'cloudstack')
    return cloudStackSecrets(parseCloudStackSettings(cloudstack, (why) => invalid('provider.cloudstack', why)))
  return [...uses('webhook.secretRef', webhook?.secretRef), ...uses('webhook.caSecretRef', webhook?.caSecretRef)]
}

const cloudStackSecrets = (settings: CloudStackSettings): SecretUse[] => [
  ...uses('cloudstack.secretRef', settings.secretRef, API_KEY, SECRET_KEY),
  ...uses('cloudstack.caSecretRef', settings.caSecretRef),
  ...uses('cloudstack.etcdSecretRef', settings.etcdSecretRef, 'ca.crt', 'tls.crt', 'tls.key'),
  ...uses('cloudstack.ssh.secretRef', settings.ssh?.secretRef, 'ssh-privatekey', 'known_hosts'),
  ...uses('cloudstack.newMachines.userDataSecretRef', settings.newMachines?.userDataSecretRef, 'user-data'),
]
