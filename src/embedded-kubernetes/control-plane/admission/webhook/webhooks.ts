/**
 * The admission plugins that call webhooks. Mutating webhooks are called one by one, in the order of their
 * configurations' names. Validating webhooks are called concurrently.
 */

import { errorMessage } from '../../../../base/error-message.ts'
import { quoteGo } from '../../../../base/quote-go.ts'
import { ApiError, badRequest, forbidden, internalError } from '../../errors.ts'
import { applyJsonPatch } from '../../patch/json-patch.ts'
import { cannotBeHandled } from '../../registry/decode-object.ts'
import { cloneJson } from '../../schema/json.ts'
import { isExempt, matchRequest } from '../match.ts'
import type { AdmissionHost, AdmissionRequest, Mutation, Plugin } from '../plugin.ts'
import { inVersion, replaceFrom } from '../versions.ts'
import { type Invocation, review, type Webhook } from './admission-review.ts'
import { CallError } from './call-error.ts'
import { clientOf } from './client.ts'

interface Configured {
  readonly configuration: string
  readonly webhook: Webhook
}

export function mutatingWebhooks(host: AdmissionHost, resource: string): Plugin {
  async function mutateAll(request: Mutation, webhooks: readonly Configured[]): Promise<void> {
    for (const { configuration, webhook } of webhooks) {
      const invocation = await select(host, request, webhook)
      if (invocation === undefined) continue
      await request.invoke(`webhook/${configuration}/${webhook.name}`, webhook.reinvocationPolicy, () =>
        mutate(host, request, invocation),
      )
    }
  }
  return {
    mutate(request) {
      const webhooks = concerned(host, resource, request)
      return webhooks.length === 0 ? undefined : mutateAll(request, webhooks)
    },
  }
}

export function validatingWebhooks(host: AdmissionHost, resource: string): Plugin {
  async function validateAll(request: AdmissionRequest, webhooks: readonly Configured[]): Promise<void> {
    const selected = await Promise.all(webhooks.map(({ webhook }) => select(host, request, webhook)))
    // All calls are awaited, so that the client gets every webhook's warnings. The request fails with the refusal that arrived first.
    const refusals: unknown[] = []
    await Promise.all(
      selected.map(
        (invocation) => invocation && call(host, invocation, false).catch((error: unknown) => refusals.push(error)),
      ),
    )
    if (refusals.length > 0) throw refusals[0]
  }
  return {
    validate(request) {
      const webhooks = concerned(host, resource, request)
      return webhooks.length === 0 ? undefined : validateAll(request, webhooks)
    },
  }
}

/**
 * Returns the first webhook that matches the request and all webhooks after it. The later ones are included unchecked,
 * because they may match only after an earlier webhook has changed the object.
 */
function concerned(host: AdmissionHost, resource: string, request: AdmissionRequest): Configured[] {
  const found: Configured[] = []
  if (isExempt(request)) return found
  for (const { key, object } of host.core.store.collection(resource).entries()) {
    for (const webhook of (object['webhooks'] ?? []) as readonly Webhook[]) {
      if (found.length > 0 || matchRequest(host, request, webhook) !== undefined)
        found.push({ configuration: key, webhook })
    }
  }
  return found
}

/**
 * Prepares the call to a webhook. Returns undefined if the webhook does not match the request, or is skipped because no
 * pod serves it.
 * @throws ApiError if the object cannot be converted for the webhook, or if matching fails
 */
async function select(
  host: AdmissionHost,
  request: AdmissionRequest,
  webhook: Webhook,
): Promise<Invocation | undefined> {
  const match = matchRequest(host, request, webhook)
  if (match === undefined) return undefined
  const why = await clientOf(host.core).whySkipped(webhook.clientConfig)
  const isSkipped = why !== undefined
  try {
    const invocation = { webhook, match, request: await inVersion(host, request, match) }
    if (!(await meetsConditions(host, invocation))) return undefined
    if (!isSkipped) return invocation
  } catch (error) {
    // A skipped webhook does not refuse the request, even if the conversion of the object or a match condition fails.
    if (!isSkipped || !(error instanceof ApiError)) throw error
  }
  reportSkip(request, webhook, why)
  host.core.webhooks?.options.onSkip?.(webhook.name)
  return undefined
}

/**
 * Reports a skipped webhook in a warning and in the audit log. The audit log is needed because a warning that goes to a
 * controller is easily missed.
 */
function reportSkip(request: AdmissionRequest, webhook: Webhook, why: string | undefined): void {
  const { namespace, name } = webhook.clientConfig.service ?? {}
  const text = `no running pod serves its Service ${namespace}/${name} (${why})`
  request.warn(`admission webhook ${quoteGo(webhook.name)} was not called: ${text}`)
  request.annotate(`skipped.webhook.admission.k8s.io/${webhook.name}`, text)
}

async function meetsConditions(host: AdmissionHost, { webhook, match, request }: Invocation): Promise<boolean> {
  if (!webhook.matchConditions?.length) return true
  const { matchConditions } = await import('../policy/match-conditions.ts')
  const outcome = await matchConditions(webhook.matchConditions, request, match, host)
  if ('matches' in outcome) return outcome.matches
  if (webhook.failurePolicy === 'Ignore') return false
  throw forbidden(request.definition, request.name, outcome.error)
}

/**
 * Calls the webhook and returns its JSON patch, which is empty if the call failed and `failurePolicy` is Ignore.
 * @throws ApiError if the webhook denies the request, does not support a requested dry run, or fails under
 * `failurePolicy: Fail`
 */
async function call(host: AdmissionHost, invocation: Invocation, mayMutate: boolean): Promise<unknown[]> {
  const { webhook, request } = invocation
  if (request.dryRun && !webhook.sideEffects?.startsWith('None'))
    throw badRequest(`admission webhook ${quoteGo(webhook.name)} does not support dry run`)
  try {
    return await review(clientOf(host.core), invocation, mayMutate)
  } catch (error) {
    if (!(error instanceof CallError)) throw error
    if (webhook.failurePolicy !== 'Ignore')
      throw internalError(`failed calling webhook ${quoteGo(webhook.name)}: ${error.message}`)
    request.annotate(`failed-open.webhook.admission.k8s.io/${webhook.name}`, error.message)
    // The client is warned if this server was not allowed to call the address, because in a real cluster the webhook might have answered.
    if (error.code === 'Forbidden')
      request.warn(`admission webhook ${quoteGo(webhook.name)} was ignored: ${error.message}`)
    return []
  }
}

async function mutate(host: AdmissionHost, request: Mutation, invocation: Invocation): Promise<void> {
  const { webhook, match, request: shown } = invocation
  const patch = await call(host, invocation, true)
  if (patch.length === 0) return
  if (shown.object === undefined)
    throw internalError(
      `admission webhook ${quoteGo(webhook.name)} attempted to modify the object, which is not supported for this operation`,
    )
  try {
    await replaceFrom(host, request, match, applyJsonPatch(cloneJson(shown.object), patch))
  } catch (error) {
    throw internalError(errorMessage(error).replace(cannotBeHandled(request.definition), ''), error)
  }
}
