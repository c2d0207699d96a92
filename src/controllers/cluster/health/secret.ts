/** Reads one value of a Secret. Messages name the Secret, never what it holds. */
import { SECRETS } from '../../../api/core-resources.ts'
import type { KubeClient } from '../../../kube/client.ts'
import { secretText } from '../../../kube/secret-data.ts'
import { type Attempt, UnusableSecret } from './check.ts'

export const secretReader =
  (client: KubeClient): Attempt['secret'] =>
  async (ref, key) => {
    const value = secretText(await client.get(SECRETS, ref), key)
    if (value === undefined) throw new UnusableSecret(`Secret ${ref.name} has no value ${key}`)
    return value
  }
