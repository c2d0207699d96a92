/** Lets a client read the user's kubeconfig files again, and store a renewed ID token in them. */

import { accessSync, constants, existsSync } from 'node:fs'
import { errorMessage } from '../../base/error-message.ts'
import { KobeError } from '../../client/errors.ts'
import { linkTarget, withLock, writing } from '../../client/save-file.ts'
import { KubeconfigError } from '../../kube/client/connection.ts'
import { parseKubeconfig } from '../../kube/client/kubeconfig.ts'
import { type Fields, fieldsOf, type KubeconfigOrigin } from '../../kube/client/kubeconfig-fields.ts'
import { mergeKubeconfigFiles } from '../../kube/client/kubeconfig-files.ts'

function providerIn(path: string, name: string): Fields | undefined {
  const { users } = parseKubeconfig({ text: mergeKubeconfigFiles([path]) })
  const entry = [users]
    .flat()
    .map(fieldsOf)
    .find((one) => one['name'] === name)
  return entry && fieldsOf(fieldsOf(fieldsOf(entry['user'])['auth-provider'])['config'])
}

async function renewIn(
  path: string,
  name: string,
  renew: Parameters<KubeconfigOrigin['renewLogin']>[1],
): Promise<Fields> {
  const { editProvider } = await import('../../client/kubeconfig-file.ts')
  // kubectl fails at once if it finds its own lock, so that one is held only for the write.
  return await withLock(`${path}.renewal`, async () => {
    const stored = providerIn(path, name) ?? {}
    // A renewal may use up the refresh token, so the file must be known to take the new one.
    const requireStorable = async (): Promise<void> => {
      writing(path, () => accessSync(path, constants.W_OK))
      await editProvider(path, name, { 'id-token': 'new' }, { isTrial: true })
    }
    const renewed = await renew(stored, requireStorable)
    if (renewed !== undefined) await editProvider(path, name, renewed)
    return { ...stored, ...renewed }
  })
}

export const originOf = (files: readonly string[]): KubeconfigOrigin => ({
  read: () => mergeKubeconfigFiles(files),
  async renewLogin(name, renew) {
    const path = files.find((file) => existsSync(file) && providerIn(file, name) !== undefined)
    if (path === undefined) throw new KubeconfigError(`kubeconfig: users no longer has an entry named ${name}`)
    return await renewIn(linkTarget(path), name, renew).catch((error: unknown) => {
      if (!(error instanceof KobeError)) throw error
      const why = [errorMessage(error), error.why].filter(Boolean).join(': ')
      throw new KubeconfigError(`kubeconfig: the ID token needs a renewal, which cannot be stored: ${why}`)
    })
  },
})
