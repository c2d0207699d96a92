/**
 * Installs a chart addon in a member. Helm may wait minutes for a hook, so it runs in the background, and each
 * reconcile checks whether it has ended.
 */
import { SECRETS } from '../../../../api/builtin/core.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import { describeWorkload } from '../../../../core/pool/addon-workloads.ts'
import { refOf } from '../../../../kube/client/request-path.ts'
import { ignoreNotFound } from '../../../../kube/get-if-present.ts'
import type { SetupContext } from '../setup-context.ts'
import { DONE, failed, runStep, type StepResult, waiting } from '../step-result.ts'
import { explain, listWorkloads } from '../workloads.ts'
import type { ChartAddon, ChartInstaller } from './installer.ts'

/**
 * How long Helm runs before Kobe looks for pods that hold it up. Most charts install sooner, and pods that have only
 * just been created would look stuck.
 */
const QUIET_MS = 3_000

export async function applyChart(context: SetupContext, addon: ChartAddon): Promise<StepResult> {
  const { guest, charts, clock } = context
  const owner = `addon ${addon.name}`
  const key = `chart/${addon.name}/${JSON.stringify([addon.namespace, addon.chart])}`
  if (charts === undefined) return failed(`${owner}: this operator installs no charts`)
  if (guest.done.has(key)) return DONE
  return await runStep(owner, async () => {
    // Only one Helm process runs per member. After a change of the spec, one may still be installing the earlier values.
    const running = [...guest.releases.values()].find(({ result }) => result.state === 'waiting')
    const { result, startedAt } = guest.releases.get(key) ?? running ?? (await startHelm(context, charts, addon, key))
    if (result.state === 'failed') return result
    if (result.state === 'waiting')
      return clock.monotonic() - startedAt < QUIET_MS ? result : await whyHelmWaits(context, addon, result.message)
    return await afterHelm(context, addon, key)
  })
}

async function afterHelm(context: SetupContext, addon: ChartAddon, key: string): Promise<StepResult> {
  const unready = addon.chart.wait ? await unreadyWorkload(context, addon) : undefined
  if (unready !== undefined) return waiting(`addon ${addon.name}: ${unready}`)
  await declareSecrets(context, addon)
  context.guest.done.add(key)
  return DONE
}

async function startHelm(context: SetupContext, charts: ChartInstaller, addon: ChartAddon, key: string) {
  const { guest, request, clock } = context
  const owner = `addon ${addon.name}`
  const isChanged = [...guest.releases.keys()].some((other) => other.startsWith(`chart/${addon.name}/`))
  const isInstalled = !isChanged && (await settleRelease(context, addon))
  const run = {
    result: isInstalled ? DONE : waiting(`${owner}: Helm is installing its chart`),
    startedAt: clock.monotonic(),
  }
  guest.releases.set(key, run)
  if (isInstalled) return run
  charts.install(addon, request, guest.signal).then(
    () => Object.assign(run, { result: DONE }),
    (error: unknown) => Object.assign(run, { result: failed(`${owner}: ${errorMessage(error)}`) }),
  )
  return run
}

/**
 * Returns whether the release is already deployed, as it is if an earlier operator process installed it. The release
 * Secrets of an interrupted install are deleted, so that Helm installs again and adopts the existing objects. Otherwise
 * Helm would refuse the release, or upgrade it and skip the install hooks.
 */
async function settleRelease(
  { guest: { client } }: SetupContext,
  { name, namespace = 'default' }: ChartAddon,
): Promise<boolean> {
  // An invalid release name is not looked up. Helm will reject it with a clear message.
  if (!/^[a-z0-9]([-.a-z0-9]{0,51}[a-z0-9])?$/.test(name)) return false
  const { items } = await client.list(SECRETS, { namespace, labelSelector: `owner=helm,name=${name}` })
  if (items.some(({ metadata }) => metadata.labels?.['status'] === 'deployed')) return true
  for (const record of items) await ignoreNotFound(client.delete(SECRETS, refOf(record), { uid: record.metadata.uid }))
  return false
}

/**
 * Adds the first unready workload that Helm may be waiting for to the message. Every unready hook is a candidate,
 * because a hook's Job or pod does not name its release.
 */
async function whyHelmWaits({ guest }: SetupContext, addon: ChartAddon, message: string): Promise<StepResult> {
  const suspects = (await listWorkloads(guest.client)).filter(
    (one) => one.ready < one.wanted && (one.addon === addon.name || one.isHook),
  )
  const [stuck] = await explain(suspects)
  return waiting(stuck ? `${message}: ${describeWorkload(stuck)}` : message)
}

/** Describes the addon's first workload that is not ready, if any. Like `helm --wait`, it ignores Jobs. */
async function unreadyWorkload({ guest }: SetupContext, { name }: ChartAddon): Promise<string | undefined> {
  const own = (await listWorkloads(guest.client)).filter(({ addon, kind }) => addon === name && kind !== 'Job')
  const [first] = await explain(own.filter(({ ready, wanted }) => ready < wanted))
  return first && describeWorkload(first)
}

/**
 * Records the Secrets that Helm wrote, including its release records, because a snapshot keeps only recorded Secrets.
 * If this member will be saved as a snapshot, it warns of other Secrets in the addon's namespace.
 */
async function declareSecrets(
  { guest, request, warn }: SetupContext,
  { name, namespace = 'default' }: ChartAddon,
): Promise<void> {
  for (const { metadata } of (await guest.client.list(SECRETS, {})).items) {
    const { labels = {}, annotations = {} } = metadata
    const key = `${metadata.namespace}/${metadata.name}`
    if (labels['owner'] === 'helm' || 'meta.helm.sh/release-name' in annotations || 'helm.sh/hook' in annotations)
      guest.secrets.add(key)
    else if (request.lossOf && metadata.namespace === namespace && !guest.secrets.has(key))
      warn(
        `addon ${name}: Helm did not write the Secret ${key}, so members that are restored from the snapshot lack it`,
      )
  }
}
