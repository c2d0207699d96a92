/** Carries out a plan in order. Each write is fenced by the object that was observed, or by this pass's earlier write of it. */
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { assertNever } from '../../base/assert-never.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Action, TokenRequest } from '../../core/sync/plan.ts'
import { RENEW_AT, renewAfterMs } from '../../core/sync/tokens.ts'
import type { Patch, WriteOptions } from '../../kube/client/client.ts'
import { objectPath, refOf } from '../../kube/client/request-path.ts'
import { isKubeError, KubeError } from '../../kube/errors.ts'
import { fenceOf } from '../../kube/fenced-patch.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { mergeDiff } from '../../kube/merge-diff.ts'
import type { Frame } from './frame.ts'

type Of<Kind> = Extract<Action, { kind: Kind }>
type Change = Of<'Update' | 'SetStatus' | 'Patch'>

export const FIELD_MANAGER = { fieldManager: 'kobe-syncer' } as const

export async function execute(frame: Frame, actions: readonly Action[]): Promise<void> {
  const written = new Map<string, KubeObject>()
  const rejected: unknown[] = []
  for (const action of actions) {
    await executeOne(frame, action, written).catch((error: unknown) => {
      // The cache is about to show the object.
      if (isKubeError(error, 'AlreadyExists')) throw new KubeError('Conflict', error.message, error.details, error)
      // A status that the guest rejects must not keep a pod from being deleted.
      if (action.kind !== 'SetStatus' || !isKubeError(error, 'Invalid', 'Forbidden')) throw error
      rejected.push(error)
    })
  }
  if (rejected.length > 0) throw rejected[0]
}

async function executeOne(frame: Frame, action: Action, written: Map<string, KubeObject>): Promise<void> {
  switch (action.kind) {
    case 'Create': {
      const side = frame[action.side]
      return side.cache(action.type).record(await side.client.create(action.type, action.object, FIELD_MANAGER))
    }
    case 'Update':
    case 'SetStatus':
    case 'Patch':
      return await change(frame, action, written)
    case 'Delete':
      return await remove(frame, action)
    case 'Bind':
      return await bind(frame, action)
    case 'WriteTokens':
      return await writeTokens(frame, action)
    default:
      return assertNever(action)
  }
}

async function change(frame: Frame, action: Change, written: Map<string, KubeObject>): Promise<void> {
  const { type, object } = action
  const { body, subresource, patchType } = patchOf(action)
  if (body === undefined) return
  const metadata = { ...(body['metadata'] as object), ...fenceOf(written.get(object.metadata.uid) ?? object) }
  const patch = { type: patchType, body: { ...body, metadata } }
  const options = omitUndefined<WriteOptions>({ ...FIELD_MANAGER, subresource })
  const answer = await ignoreNotFound(frame[action.side].client.patch(type, refOf(object), patch, options))
  if (answer === undefined) return
  written.set(answer.metadata.uid, answer)
  frame[action.side].cache(type).record(answer)
}

interface Request {
  readonly body: Readonly<Record<string, unknown>> | undefined
  readonly patchType: Patch['type']
  readonly subresource?: WriteOptions['subresource']
}

function patchOf(action: Change): Request {
  const { object } = action
  if (action.kind === 'SetStatus') {
    return { body: mergeDiff(object, { ...object, status: action.status }), patchType: 'merge', subresource: 'status' }
  }
  const { metadata } = action
  if (action.kind === 'Patch') {
    return { body: { metadata, spec: action.spec }, patchType: 'strategic', subresource: action.subresource }
  }
  const wanted = { ...object, ...action.fields, metadata: { ...object.metadata, ...metadata } }
  return { body: mergeDiff(object, wanted), patchType: 'merge' }
}

async function remove(
  frame: Frame,
  { side, type, object, gracePeriodSeconds, ifUnchanged }: Of<'Delete'>,
): Promise<void> {
  const fence = ifUnchanged ? fenceOf(object) : { uid: object.metadata.uid }
  await ignoreNotFound(frame[side].client.delete(type, refOf(object), omitUndefined({ ...fence, gracePeriodSeconds })))
}

async function bind({ guest }: Frame, { pod, node }: Of<'Bind'>): Promise<void> {
  const metadata = { ...refOf(pod), uid: pod.metadata.uid }
  const binding = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata,
    target: { apiVersion: 'v1', kind: 'Node', name: node },
  }
  await ignoreNotFound(guest.client.raw('POST', objectPath(PODS, refOf(pod), 'binding'), binding))
}

async function writeTokens(frame: Frame, { pod, requests, secret }: Of<'WriteTokens'>): Promise<void> {
  const { client, cache } = frame.host
  const tokens = await Promise.all(requests.map((request) => requestToken(frame, pod, request)))
  const renewAt = formatTimestamp(frame.clock.now() + renewAfterMs(Math.min(...tokens.map(({ life }) => life))))
  const filled = {
    ...secret,
    metadata: { ...secret.metadata, annotations: { ...secret.metadata.annotations, [RENEW_AT]: renewAt } },
    data: Object.fromEntries(tokens.map(({ key, token }) => [key, Buffer.from(token).toString('base64')])),
  }
  const write = secret.metadata.uid === undefined ? 'create' : 'replace'
  cache(SECRETS).record(await client[write]<Secret>(SECRETS, filled, FIELD_MANAGER))
}

const ACCOUNTS: ResourceType = { ...SECRETS, kind: 'ServiceAccount', plural: 'serviceaccounts' }

async function requestToken({ guest }: Frame, pod: Pod, { key, audience, expirationSeconds }: TokenRequest) {
  const { namespace = '', name, uid } = pod.metadata
  const path = objectPath(ACCOUNTS, { namespace, name: pod.spec.serviceAccountName ?? 'default' }, 'token')
  const boundObjectRef = { apiVersion: 'v1', kind: 'Pod', name, uid }
  const spec = { audiences: audience === undefined ? [] : [audience], expirationSeconds, boundObjectRef }
  const answer = await guest.client.raw('POST', path, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    spec,
  })
  const { token } = (answer as { status: { token: string } }).status
  // The response states an hour for the default token, which is really valid for a year. Its claims tell the truth.
  const claims: { iat: number; exp: number } = JSON.parse(
    Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(),
  )
  return { key, token, life: claims.exp - claims.iat }
}
