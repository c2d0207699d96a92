/** Helm may wait minutes for a hook, so it runs in the background, and each check looks whether it has ended. */
import { SECRETS } from '../../../../api/builtin/core.ts'
import { errorMessage } from '../../../../base/error-message.ts'
import type { SetupContext } from '../setup-context.ts'
import { DONE, failed, runStep, type StepResult, waiting } from '../step-result.ts'
import type { ChartAddon } from './installer.ts'

export async function applyChart(context: SetupContext, addon: ChartAddon): Promise<StepResult> {
  const { guest, charts, request } = context
  const [owner, key] = [`addon ${addon.name}`, `chart/${JSON.stringify(addon)}`]
  if (charts === undefined) return failed(`${owner}: this operator installs no charts`)
  const busy = waiting(`${owner}: Helm is installing its chart`)
  // After a change of the pool, Helm may still be at work with the earlier values.
  if ([...guest.releases.values()].some(({ state }) => state === 'waiting') && !guest.releases.has(key)) return busy
  if (!guest.releases.has(key)) {
    guest.releases.set(key, busy)
    charts.install(addon, request, guest.signal).then(
      () => guest.releases.set(key, DONE),
      (error: unknown) => guest.releases.set(key, failed(`${owner}: ${errorMessage(error)}`)),
    )
  }
  const result = guest.releases.get(key) ?? busy
  if (result.state !== 'done' || guest.done.has(key)) return result
  return await runStep(owner, async () => {
    await declareSecrets(context, addon)
    guest.done.add(key)
    return DONE
  })
}

/** A snapshot holds only declared Secrets. Helm's record of the release is one, and so are those of the chart. */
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
