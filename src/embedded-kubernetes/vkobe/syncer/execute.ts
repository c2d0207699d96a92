/** Carries out a plan in order, in the guest and on the host. */
import { SECRETS, type Secret } from '../../../api/builtin/core.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Action, TokenRequest } from '../../../core/sync/plan.ts'
import { RENEW_AT, renewAfterMs } from '../../../core/sync/tokens.ts'
import { createWriter, type Writer } from '../../../kube/controller/writer.ts'
import { isKubeError, KubeError } from '../../../kube/errors.ts'
import { ignoreNotFound } from '../../../kube/get-if-present.ts'
import { requestToken } from '../../../kube/request-token.ts'
import type { Frame } from './frame.ts'

export const FIELD_MANAGER = { fieldManager: 'kobe-syncer', slim: true } as const

export async function execute(frame: Frame, actions: readonly Action[]): Promise<void> {
  const { fieldManager } = FIELD_MANAGER
  const writers = {
    guest: createWriter(frame.guest.client, fieldManager),
    host: createWriter(frame.host.client, fieldManager),
  }
  const rejected: unknown[] = []
  for (const action of actions) {
    await executeOne(frame, action, writers).catch((error: unknown) => {
      // AlreadyExists is treated as a conflict and retried, because it usually means that the cache does not show the object yet.
      if (isKubeError(error, 'AlreadyExists')) throw new KubeError('Conflict', error.message, error.details, error)
      // The error of a rejected status patch is thrown only after the other actions have run, so that it cannot keep a
      // pod from being deleted.
      if (action.kind !== 'PatchStatus' || !isKubeError(error, 'Invalid', 'Forbidden')) throw error
      rejected.push(error)
    })
  }
  if (rejected.length > 0) throw rejected[0]
}

async function executeOne(frame: Frame, action: Action, writers: Record<'guest' | 'host', Writer>): Promise<void> {
  if (action.kind === 'WriteTokens') await writeTokens(frame, action)
  else if (action.kind === 'Bind') await writers.guest(action)
  else if (action.kind === 'Delete') await ignoreNotFound(writers[action.side](action))
  else {
    const answer = await writers[action.side](action)
    if (answer !== undefined) frame[action.side].cache(action.type).record(answer)
  }
}

async function writeTokens(frame: Frame, { pod, requests, secret }: Action & { kind: 'WriteTokens' }): Promise<void> {
  const { client, cache } = frame.host
  const tokens = await Promise.all(requests.map((request) => tokenFor(frame, pod, request)))
  const renewAt = formatTimestamp(frame.clock.now() + renewAfterMs(Math.min(...tokens.map(({ life }) => life))))
  const filled = {
    ...secret,
    metadata: { ...secret.metadata, annotations: { ...secret.metadata.annotations, [RENEW_AT]: renewAt } },
    data: Object.fromEntries(tokens.map(({ key, token }) => [key, Buffer.from(token).toString('base64')])),
  }
  const write = secret.metadata.uid === undefined ? 'create' : 'replace'
  cache(SECRETS).record(await client[write]<Secret>(SECRETS, filled, FIELD_MANAGER))
}

async function tokenFor({ guest }: Frame, pod: Pod, { key, audience, expirationSeconds }: TokenRequest) {
  const { namespace = '', name, uid } = pod.metadata
  const account = { namespace, name: pod.spec.serviceAccountName ?? 'default' }
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name, uid }
  const spec = { audiences: audience === undefined ? [] : [audience], expirationSeconds, boundObjectRef }
  const token = await requestToken(guest.client, account, omitUndefined(spec))
  // The lifetime is read from the token's claims. For the default token the response states an hour, but it is valid for a year.
  const claims: { iat: number; exp: number } = JSON.parse(
    Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(),
  )
  return { key, token, life: claims.exp - claims.iat }
}
