/** The admission plugin ServiceAccount. It refuses a pod whose ServiceAccount does not exist, and mounts the account's token. */

import { at, ensureFields, type Fields, isFields, listAt, textAt } from '../builtin/fields.ts'
import { forbidden } from '../errors.ts'
import { generateName, ROOT_CA } from '../registry/names.ts'
import type { StoredObject } from '../registry/resource-definition.ts'
import { cloneJson } from '../schema/json.ts'
import { keyOf } from '../store/entry.ts'
import type { Store } from '../store/store.ts'
import { EXTENDED_IF_SECONDS } from '../tokens/claims.ts'
import { editing } from './new-objects.ts'
import type { AdmissionHost, Mutation, Plugin } from './plugin.ts'

const VOLUME_PREFIX = 'kube-api-access-'
const MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount'
const TOKEN_SOURCES = [
  { serviceAccountToken: { path: 'token', expirationSeconds: EXTENDED_IF_SECONDS } },
  { configMap: { name: ROOT_CA, items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
  { downwardAPI: { items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }] } },
]

export const serviceAccount = ({ core: { store } }: AdmissionHost): Plugin =>
  editing((pod, request) => applyAccount(ensureFields(pod, 'spec'), accountOf(store, request)))

/**
 * Returns the ServiceAccount that the pod names, or the account `default`.
 * @throws ApiError 403 if the account does not exist
 */
function accountOf(store: Store, { definition, namespace, name, object }: Mutation): StoredObject {
  const account = textAt(object, 'spec.serviceAccountName', textAt(object, 'spec.serviceAccount', 'default'))
  const found = store.get('serviceaccounts', keyOf(namespace, account))
  if (found !== undefined) return found.object
  const why = `error looking up service account ${namespace}/${account}: serviceaccount "${account}" not found`
  throw forbidden(definition, name || textAt(object, 'metadata.generateName'), why)
}

function applyAccount(spec: Fields, account: StoredObject): void {
  spec['serviceAccountName'] = account.metadata.name
  if (listAt(spec, 'imagePullSecrets').length === 0 && listAt(account, 'imagePullSecrets').length > 0)
    spec['imagePullSecrets'] = cloneJson(listAt(account, 'imagePullSecrets'))
  if ((spec['automountServiceAccountToken'] ?? account['automountServiceAccountToken']) !== false) mountToken(spec)
}

/**
 * Mounts the ServiceAccount token in each container that lacks it. An existing token volume is reused, because a pod
 * that is created from a copy of another pod already has one.
 */
function mountToken(spec: Fields): void {
  const volumes = listAt(spec, 'volumes')
  const known = volumes.map((volume) => textAt(volume, 'name')).find((name) => name.startsWith(VOLUME_PREFIX))
  const name = known ?? generateName(VOLUME_PREFIX)
  const lacking = [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')]
    .filter(isFields)
    .filter((container) => !listAt(container, 'volumeMounts').some((mount) => at(mount, 'mountPath') === MOUNT_PATH))
  for (const container of lacking)
    container['volumeMounts'] = [...listAt(container, 'volumeMounts'), { name, readOnly: true, mountPath: MOUNT_PATH }]
  if (known === undefined && lacking.length > 0)
    spec['volumes'] = [...volumes, { name, projected: { defaultMode: 0o644, sources: cloneJson(TOKEN_SOURCES) } }]
}
