/** Applies addons in order, each one completely before the next. */
import { hash } from 'node:crypto'
import { NAMESPACES } from '../../../api/builtin/core.ts'
import type { Addon } from '../../../api/v1alpha1/cluster-template.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { shownUrl } from '../../../net/request.ts'
import { applyChart } from './charts/apply-chart.ts'
import type { FetchResult } from './fetch/fetch-public.ts'
import { applyManifest } from './manifest/apply-manifest.ts'
import type { SetupContext } from './setup-context.ts'
import { DONE, failed, runStep, type StepResult, waiting } from './step-result.ts'

export async function applyAddons(context: SetupContext): Promise<StepResult> {
  for (const addon of context.request.addons) {
    const { chart, namespace } = addon
    const result = await (chart
      ? applyChart(context, { ...addon, chart })
      : applyAddon({ ...context, namespace, addon: addon.name }, addon))
    if (result.state !== 'done') return result
  }
  return DONE
}

async function applyAddon(context: SetupContext, addon: Addon): Promise<StepResult> {
  const { done, downloads } = context.guest
  const key = `addon/${addon.name}/${hash('sha256', addon.manifest ?? addon.url ?? '')}`
  if (done.has(key)) return DONE
  const source = await manifestOf(context, addon)
  if (source.state !== 'read') return source
  const owner = `addon ${addon.name}`
  const created = await runStep(owner, () => createNamespace(context))
  const result = created.state === 'done' ? await applyManifest(context, owner, source.text) : created
  if (result.state !== 'done') return result
  done.add(key)
  if (addon.url !== undefined) downloads.delete(addon.url)
  context.log.info({ instance: context.request.name, addon: addon.name }, 'addon applied')
  return DONE
}

/**
 * Creates an addon's namespace if it does not exist. It does not use server-side apply, which would remove the labels
 * that an earlier addon gave the namespace.
 */
async function createNamespace({ guest, namespace: name }: SetupContext): Promise<StepResult> {
  if (name !== undefined && !(await getIfPresent(guest.client, NAMESPACES, { name })))
    await guest.client.create(NAMESPACES, { metadata: { name } })
  return DONE
}

type Source = { readonly state: 'read'; readonly text: string } | Exclude<StepResult, { state: 'done' }>

async function manifestOf(context: SetupContext, { name, manifest, url }: Addon): Promise<Source> {
  if (manifest !== undefined) return { state: 'read', text: manifest }
  if (url === undefined) {
    context.log.warn(
      { instance: context.request.name, addon: name },
      'addon without manifest and url: nothing to apply',
    )
    return { state: 'read', text: '' }
  }
  const { downloads } = context.guest
  const kept = downloads.get(url)
  if (kept !== undefined) return { state: 'read', text: kept }
  const source = downloaded(`addon ${name}: ${shownUrl(url)}`, await context.fetch(url))
  if (source.state === 'read') downloads.set(url, source.text)
  return source
}

/** The 4xx statuses after which a download is retried. Any other 4xx means that the URL is wrong. */
const PASSING_STATUSES: ReadonlySet<number> = new Set([408, 425, 429])

function downloaded(what: string, result: FetchResult): Source {
  if (result.state === 'refused') return failed(`${what} is refused: ${result.reason}`)
  if (result.state === 'unreachable') return waiting(`${what} cannot be read: ${result.reason}`)
  const { status, text } = result
  if (status === 200) return { state: 'read', text }
  const lasting = status >= 400 && status < 500 && !PASSING_STATUSES.has(status)
  return (lasting ? failed : waiting)(`${what} answers ${status}`)
}
