/**
 * Copies the seed, which is the part of a snapshot that Kobe handles without Velero:
 * - The Secrets that the pool's manifests declare. Velero cannot select Secrets by name, so a backup has none.
 * - The namespaces, because the Secrets need them and Velero does not update a namespace that exists.
 * - `automountServiceAccountToken` of each `default` ServiceAccount, because Velero does not update that field on an
 *   account that exists.
 */
import { NAMESPACES, type Namespace, SECRETS, SERVICE_ACCOUNTS, type Secret } from '../../../api/builtin/core.ts'
import type { Draft, DraftObject } from '../../../api/resource.ts'
import { OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { apply } from './guest.ts'

interface Account extends DraftObject {
  readonly automountServiceAccountToken?: boolean
}

export interface Seed {
  readonly namespaces: readonly Draft<Namespace>[]
  readonly secrets: readonly Draft<Secret>[]
  readonly accounts?: readonly Account[]
}

/** Reads the seed from the member that is being saved. Each entry of `secrets` has the form `namespace/name`. */
export async function readSeed(guest: KubeClient, secrets: readonly string[]): Promise<Seed> {
  const { items } = await guest.list(NAMESPACES)
  const namespaces = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
  const found = await Promise.all(
    secrets.map((key) => {
      const [namespace = '', name = ''] = key.split('/')
      return getIfPresent(guest, SECRETS, { namespace, name })
    }),
  )
  return {
    accounts: await readAccounts(guest, namespaces),
    namespaces: namespaces.map(({ metadata: { name, labels, annotations } }) => ({
      metadata: omitUndefined({ name, labels, annotations }),
    })),
    secrets: found.flatMap((secret) => (secret === undefined ? [] : declaredPart(secret))),
  }
}

async function readAccounts(guest: KubeClient, namespaces: readonly Namespace[]): Promise<Account[]> {
  const accounts: readonly Account[] = (await guest.list(SERVICE_ACCOUNTS, { fieldSelector: 'metadata.name=default' }))
    .items
  const copied = new Set(namespaces.map(({ metadata }) => metadata.name))
  return accounts.flatMap(({ metadata: { namespace = '' }, automountServiceAccountToken }) =>
    automountServiceAccountToken !== undefined && copied.has(namespace)
      ? [{ metadata: { name: 'default', namespace }, automountServiceAccountToken }]
      : [],
  )
}

interface Fields {
  readonly [field: string]: Fields | undefined
}

interface ManagedFields {
  readonly manager?: string
  readonly fieldsV1?: Fields
}

const declares = (manager = ''): boolean => manager === OPERATOR_NAME || manager.toLowerCase() === 'helm'

/**
 * Returns a Secret with only the fields that Kobe or Helm applied. Addons often declare an empty Secret for their
 * controller to fill, and such generated content must not be copied to other members.
 */
function declaredPart(secret: Secret): Draft<Secret> {
  const { name, namespace, labels, annotations, managedFields = [] } = secret.metadata
  const ownersOf = (...path: string[]) =>
    (managedFields as ManagedFields[])
      .filter(({ fieldsV1 }) => path.reduce((fields, step) => fields?.[`f:${step}`], fieldsV1))
      .map(({ manager }) => manager)
  // A key without a field manager also counts as generated, because Kubernetes records no later writer of a Secret that was applied empty.
  const declared = (values: Record<string, string> | undefined, ...path: string[]): Record<string, string> => {
    const entries = Object.entries(values ?? {}).filter(([key]) => {
      const owners = ownersOf(...path, key)
      return (owners.length > 0 ? owners : ownersOf('stringData', key)).some(declares)
    })
    return Object.fromEntries(entries)
  }
  const required = secret.type === 'kubernetes.io/tls' ? { 'tls.crt': '', 'tls.key': '' } : {}
  return omitUndefined({
    metadata: omitUndefined({
      name,
      namespace,
      labels: declared(labels, 'metadata', 'labels'),
      annotations: declared(annotations, 'metadata', 'annotations'),
    }),
    type: secret.type,
    immutable: secret.immutable,
    data: { ...required, ...declared(secret.data, 'data') },
  })
}

/** Reports whether a Secret is a ServiceAccount token. Kubernetes deletes such a Secret unless its ServiceAccount exists. */
const isToken = ({ type }: Draft<Secret>): boolean => type === 'kubernetes.io/service-account-token'

/**
 * Applies the seed's namespaces, ServiceAccounts and Secrets, except tokens. This must happen before the restore,
 * because a restored webhook may refuse every write until its pod has its Secret.
 */
export async function plantSeed(guest: KubeClient, { namespaces, secrets, accounts = [] }: Seed): Promise<void> {
  for (const namespace of namespaces) await apply(guest, NAMESPACES, namespace)
  for (const account of accounts) await apply(guest, SERVICE_ACCOUNTS, account)
  for (const secret of secrets) if (!isToken(secret)) await apply(guest, SECRETS, secret)
}

/**
 * Creates the seed's ServiceAccount token Secrets without data, so that the member issues its own tokens. This must
 * happen after the restore, which creates their ServiceAccounts.
 */
export async function plantTokens(guest: KubeClient, { secrets }: Seed): Promise<void> {
  for (const { data: _none, metadata, ...secret } of secrets.filter(isToken)) {
    const { 'kubernetes.io/service-account.uid': _uid, ...annotations } = metadata.annotations ?? {}
    await apply(guest, SECRETS, { ...secret, metadata: { ...metadata, annotations } })
  }
}
