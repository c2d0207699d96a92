/** Stores the CA in a Secret that all replicas share. */
import { SECRETS } from '../../../api/builtin/core.ts'
import { ConfigError } from '../../../config.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { fenceOf } from '../../../kube/fenced-patch.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { encodeSecretData, secretText } from '../../../kube/secret-data.ts'
import { type AuthorityStore, CA_FILE, ENTRY_NAMES, type Entries } from '../authority/authority.ts'
import { CA_SECRET } from './names.ts'

const REMOVE_ALL = Object.fromEntries(ENTRY_NAMES.map((name) => [name, null]))

export function secretStore(client: KubeClient, namespace: string): AuthorityStore {
  const ref = { namespace, name: CA_SECRET }
  return {
    place: `Secret ${CA_SECRET}`,
    async read() {
      const secret = await getIfPresent(client, SECRETS, ref)
      const entries: Entries = Object.fromEntries(ENTRY_NAMES.map((name) => [name, secretText(secret, name)]))
      if ((entries[CA_FILE] === undefined) !== (entries['ca.key'] === undefined)) {
        throw new ConfigError(`Secret ${CA_SECRET} has only one of ca.crt and ca.key; restore it, or delete it`)
      }
      const replace = async (next: Entries): Promise<boolean> => {
        const data = encodeSecretData(next)
        try {
          if (secret === undefined) await client.create(SECRETS, { metadata: ref, data })
          else {
            const body = { metadata: fenceOf(secret), data: { ...REMOVE_ALL, ...data } }
            await client.patch(SECRETS, ref, { type: 'merge', body })
          }
          return true
        } catch (error) {
          if (isKubeError(error, 'AlreadyExists', 'Conflict')) return false
          throw error
        }
      }
      return { entries, replace }
    },
  }
}
