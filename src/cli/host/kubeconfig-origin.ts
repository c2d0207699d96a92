/** Lets a client read the user's kubeconfig files again, and store a renewed ID token in them. */

import { accessSync, constants, statSync } from 'node:fs'
import { errorMessage } from '../../base/error-message.ts'
import { KobeError } from '../../client/errors.ts'
import { linkTarget, withLock, writing } from '../../client/save-file.ts'
import { KubeconfigError } from '../../kube/client/connection.ts'
import { type Fields, fieldsOf, type KubeconfigOrigin } from '../../kube/client/kubeconfig-fields.ts'
import { mergeKubeconfigFiles, readKubeconfigFiles } from '../../kube/client/kubeconfig-files.ts'

function providerIn(path: string, name: string): Fields | undefined {
  const { users } = readKubeconfigFiles([path])
  const entry = [users]
    .flat()
    .map(fieldsOf)
    .find((one) => one['name'] === name)
  return entry && fieldsOf(fieldsOf(fieldsOf(entry['user'])['auth-provider'])['config'])
}

const describe = (error: unknown): string =>
  [errorMessage(error), error instanceof KobeError && error.why].filter(Boolean).join(': ')

/** The tokens that could not be saved, by the refresh token that they have replaced. The next attempt saves them, and spends nothing. */
const unsaved = new Map<unknown, Fields>()

async function renewIn(
  path: string,
  user: string,
  renew: Parameters<KubeconfigOrigin['renewLogin']>[1],
): Promise<Fields> {
  const { editProvider } = await import('../../client/kubeconfig-file.ts')
  // kubectl fails at once if it finds its own lock, so that one is held only for the write.
  return await withLock(`${path}.renewal`, async () => {
    const before = providerIn(path, user) ?? {}
    // A renewal may use up the refresh token, so the file must be known to take the new one.
    const requireStorable = async (): Promise<void> => {
      writing(path, () => accessSync(path, constants.W_OK))
      await editProvider(path, { user, before }, { 'id-token': 'new' }, { isTrial: true })
    }
    const renewed = unsaved.get(before['refresh-token']) ?? (await renew(before, requireStorable))
    if (renewed === undefined) return before
    unsaved.set(before['refresh-token'], renewed)
    await editProvider(path, { user, before }, renewed).catch((error: unknown) => {
      throw new KubeconfigError(
        `kubeconfig: the renewed tokens were not saved, so the refresh token in the file may be spent: ${describe(error)}`,
        {
          fix: 'make room for the file; if Kobe has exited by then, log in again',
        },
      )
    })
    unsaved.delete(before['refresh-token'])
    return { ...before, ...renewed }
  })
}

const notStorable = (why: string): KubeconfigError =>
  new KubeconfigError(`kubeconfig: the ID token needs a renewal, which cannot be saved: ${why}`, {
    fix: 'use a kubeconfig file that Kobe can write to',
  })

export function originOf(files: readonly string[]): KubeconfigOrigin {
  // A pipe, as from `<(...)`, can be read only once.
  const lasting = (): string[] => files.filter((file) => statSync(file, { throwIfNoEntry: false })?.isFile())
  return {
    read: () => mergeKubeconfigFiles(lasting()),
    async renewLogin(user, renew) {
      const path = lasting().find((file) => providerIn(file, user) !== undefined)
      if (path === undefined) throw notStorable(`the user ${user} is in no regular file`)
      return await renewIn(linkTarget(path), user, renew).catch((error: unknown) => {
        throw error instanceof KobeError ? notStorable(describe(error)) : error
      })
    },
  }
}
