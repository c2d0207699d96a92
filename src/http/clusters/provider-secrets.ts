/** Finds the Secrets that `spec.provider` of a ManagedCluster refers to. */

import { AWS_SECRET_KEYS, type AwsSettings, awsSettingsProblem } from '../../api/v1alpha1/aws-settings.ts'
import { API_KEY, type CloudStackSettings, SECRET_KEY } from '../../api/v1alpha1/cloudstack-settings.ts'
import { parseClusterApiSettings } from '../../api/v1alpha1/cluster-api-settings.ts'
import type { ManagedClusterSpec } from '../../api/v1alpha1/managed-cluster.ts'
import { parseCloudStackSettings } from '../../api/v1alpha1/parse-cloudstack-settings.ts'
import { invalidRequest } from '../errors.ts'

export interface SecretUse {
  /** The path of the field, relative to `provider`. */
  readonly field: string
  readonly name: string
  readonly key: string
}

const ETCD_KEYS = ['ca.crt', 'tls.crt', 'tls.key']

/** Lists the Secret keys that a reference needs: the fixed `keys`, and the reference's own `key` if it has one. */
const uses = (field: string, ref: { name: string; key?: string } | undefined, ...keys: string[]): SecretUse[] =>
  ref === undefined ? [] : keys.concat(ref.key ?? []).map((key) => ({ field, name: ref.name, key }))

/** Returns each Secret and key that the provider's settings refer to. @throws ApiError if the settings are incomplete or invalid. */
export function providerSecrets(spec: ManagedClusterSpec): SecretUse[] {
  const { type, webhook, cloudstack } = spec.provider
  if (type === 'awsAutoScaling') return awsSecrets(parseAwsSettings(spec))
  if (type === 'clusterApi') {
    const { machineDeployments } = parseClusterApiSettings(spec.provider.clusterApi, invalidRequest)
    requireGroups(spec, 'provider.clusterApi.machineDeployments', machineDeployments)
  }
  if (type === 'cloudstack')
    return cloudStackSecrets(parseCloudStackSettings(cloudstack, (why) => invalidRequest('provider.cloudstack', why)))
  return [...uses('webhook.secretRef', webhook?.secretRef), ...uses('webhook.caSecretRef', webhook?.caSecretRef)]
}

const cloudStackSecrets = (settings: CloudStackSettings): SecretUse[] => [
  ...uses('cloudstack.secretRef', settings.secretRef, API_KEY, SECRET_KEY),
  ...uses('cloudstack.caSecretRef', settings.caSecretRef),
  ...uses('cloudstack.etcdSecretRef', settings.etcdSecretRef, ...ETCD_KEYS),
  ...uses('cloudstack.ssh.secretRef', settings.ssh?.secretRef, 'ssh-privatekey', 'known_hosts'),
  ...uses('cloudstack.newMachines.userDataSecretRef', settings.newMachines?.userDataSecretRef, 'user-data'),
]

const awsSecrets = ({ credentialsSecretRef, etcdSecretRef }: AwsSettings): SecretUse[] => [
  ...uses(
    'awsAutoScaling.credentialsSecretRef',
    credentialsSecretRef,
    AWS_SECRET_KEYS.accessKeyId,
    AWS_SECRET_KEYS.secretAccessKey,
  ),
  ...uses('awsAutoScaling.etcdSecretRef', etcdSecretRef, ...ETCD_KEYS),
]

function parseAwsSettings(spec: ManagedClusterSpec): AwsSettings {
  const { provider } = spec
  const problem = awsSettingsProblem(provider.awsAutoScaling)
  if (problem !== undefined) throw invalidRequest(problem.field, problem.message)
  const settings = provider.awsAutoScaling as AwsSettings
  requireGroups(spec, 'provider.awsAutoScaling.groupNames', settings.groupNames)
  return settings
}

function requireGroups({ nodeGroups }: ManagedClusterSpec, field: string, byGroup: object): void {
  const stray = Object.keys(byGroup).find((group) => !nodeGroups.some(({ name }) => name === group))
  if (stray !== undefined)
    throw invalidRequest(field, `there is no node group ${stray.slice(0, 80)}: add it (--group NAME=worker)`)
}
