import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import type { Addon, Chart } from '../../../../api/v1alpha1/cluster-template.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import type { Clock } from '../../../../kube/clock.ts'
import { readClusterSecret } from '../../../../kube/cluster-secret.ts'
import { belongsToChart } from '../../../pool/chart-digest.ts'
import type { SetupRequest } from '../setup-request.ts'
import { type ChartSettings, createHelm, type Run } from './helm.ts'
import { mayHavePostInstallHook } from './post-install.ts'
import { pullChart, requireAllowed } from './pull-chart.ts'
import { createSlots } from './slots.ts'

export type ChartAddon = Addon & { readonly chart: Chart }
type Member = Pick<SetupRequest, 'namespace' | 'kubeconfig' | 'template' | 'timeoutMs'>

export interface ChartInstaller {
  /** Rejects with a message for the author of the pool. */
  install(addon: ChartAddon, member: Member, signal: AbortSignal): Promise<void>
  /** Ends the downloads. */
  close(): void
}

/** The members of a pool share a download, because registries limit their rate. */
const ARCHIVES = { max: 32, ttl: 3_600_000 }
const DEFAULT_TIMEOUT_MS = 600_000

export function createChartInstaller(host: KubeClient, settings: ChartSettings, clock: Clock): ChartInstaller {
  const withSlot = createSlots(clock)
  const withHelm = createHelm(settings)
  const archives = new LRUCache<string, Buffer, { chart: Chart; namespace: string }>({
    ...ARCHIVES,
    async fetchMethod(key, _stale, { signal, context: { chart, namespace } }) {
      await requireAllowed(chart.repository ?? '', settings)
      const secret = chart.secretRef
        ? await readClusterSecret(host, { namespace, name: '' }, chart.secretRef)
        : undefined
      return await withSlot(key, signal, () => pullChart(withHelm, chart, secret, signal))
    },
  })
  return {
    close: () => archives.clear(),
    async install({ name, namespace = 'default', chart }, member, signal) {
      const { values = {}, wait, path, ...source } = chart
      if (path !== undefined && !settings.isLocal) throw new Error('only `kobe up` reads local charts')
      const context = { chart: source, namespace: member.namespace }
      const archive = path === undefined ? await archives.forceFetch(JSON.stringify(context), { context }) : ''
      const files = { kubeconfig: member.kubeconfig, 'values.json': JSON.stringify(values), 'chart.tgz': archive }
      const flags = [
        `--namespace=${namespace}`,
        '--create-namespace',
        '--values=values.json',
        `--timeout=${Math.ceil((member.timeoutMs ?? DEFAULT_TIMEOUT_MS) / 1000)}s`,
      ]
      const install = async (run: Run, folder: string): Promise<void> => {
        if (path !== undefined)
          await cp(path, join(folder, 'chart'), { recursive: true, dereference: true, filter: belongsToChart })
        // Kobe waits for the workloads of other charts itself, which holds no slot.
        if (wait && (await mayHavePostInstallHook(folder))) flags.push('--wait')
        await run('upgrade', '--install', ...flags, '--', name, path === undefined ? './chart.tgz' : './chart')
      }
      await withSlot(member.template ?? '', signal, () => withHelm(files, signal, install))
    },
  }
}
