import { cp, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import type { Addon, Chart } from '../../../../api/v1alpha1/cluster-template.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import type { Clock } from '../../../../kube/clock.ts'
import { readClusterSecret } from '../../../../kube/cluster-secret.ts'
import { createLocalCharts } from '../../../pool/chart-digest.ts'
import type { SetupRequest } from '../setup-request.ts'
import { type ChartSettings, createHelm, type Run } from './helm.ts'
import { pullChart, requireAllowed } from './pull-chart.ts'
import { createSlots } from './slots.ts'

/** Helm's own limit for an unpacked chart. */
const MAX_BYTES = 100 * 2 ** 20

export type ChartAddon = Addon & { readonly chart: Chart }
type Member = Pick<SetupRequest, 'namespace' | 'kubeconfig' | 'template' | 'timeoutMs'>

export interface ChartInstaller {
  /** Installs or upgrades a chart in a member. On failure, it rejects with a message meant for the pool's author. */
  install(addon: ChartAddon, member: Member, signal: AbortSignal): Promise<void>
  /** Aborts the running chart downloads and empties their cache. */
  close(): void
}

/** The limits of the cache of downloaded charts. The members of a pool share one download, because registries have rate limits. */
const ARCHIVES = { max: 32, ttl: 3_600_000 }
const DEFAULT_TIMEOUT_MS = 600_000

export function createChartInstaller(host: KubeClient, settings: ChartSettings, clock: Clock): ChartInstaller {
  const withSlot = createSlots(clock)
  const { filesOf } = createLocalCharts()
  const copyChart = async (from: string, to: string): Promise<void> => {
    for (const file of filesOf(from).keys()) await cp(join(from, file), join(to, file), { dereference: true })
  }
  const withHelm = createHelm(settings)
  const archives = new LRUCache<string, Buffer, { chart: Chart; namespace: string }>({
    ...ARCHIVES,
    async fetchMethod(key, _stale, { signal, context: { chart, namespace } }) {
      await requireAllowed(chart.repository ?? '', settings)
      const secret = chart.secretRef
        ? await readClusterSecret(host, { namespace, name: '' }, chart.secretRef)
        : undefined
      return await withSlot(key, signal, () =>
        pullChart(withHelm, chart, { secret, extraCas: settings.extraCas }, signal),
      )
    },
  })
  return {
    close: () => archives.clear(),
    async install({ name, namespace = 'default', chart }, member, signal) {
      const { values: _values, valuesYaml: _text, valuesFile, wait, path, ...source } = chart
      if ((path ?? valuesFile) !== undefined && !settings.isLocal) throw new Error('only `kobe up` reads local files')
      const context = { chart: source, namespace: member.namespace }
      const archive = path === undefined ? await archives.forceFetch(JSON.stringify(context), { context }) : undefined
      const valuesFiles = await valuesFilesOf(chart)
      const files = { kubeconfig: member.kubeconfig, ...valuesFiles, ...(archive && { chart: archive }) }
      const flags = [
        `--namespace=${namespace}`,
        '--create-namespace',
        ...Object.keys(valuesFiles).map((file) => `--values=${file}`),
        `--timeout=${Math.ceil((member.timeoutMs ?? DEFAULT_TIMEOUT_MS) / 1000)}s`,
      ]
      const install = async (run: Run, folder: string): Promise<void> => {
        if (path !== undefined) await copyChart(path, join(folder, 'chart'))
        // Helm gets `--wait` only if a post-install hook may need it. Otherwise Kobe waits for the workloads itself,
        // which does not occupy one of the few Helm processes.
        if (wait && (await mayHavePostInstallHook(folder))) flags.push('--wait')
        await run('upgrade', '--install', ...flags, '--', name, './chart')
      }
      await withSlot(member.template ?? '', signal, () => withHelm(files, signal, install))
    },
  }
}

/** Returns a chart's values files by file name, in the order in which Helm reads them. A later file overrides an earlier one. */
async function valuesFilesOf({ valuesFile, valuesYaml = '', values = {} }: Chart) {
  return {
    'valuesFile.yaml': valuesFile === undefined ? '' : await readFile(valuesFile),
    'valuesYaml.yaml': valuesYaml,
    'values.json': JSON.stringify(values),
  }
}

/**
 * Reports whether the text `post-install` appears in a chart or its values, without rendering them. It also returns
 * true for an archive that it cannot search. A chart with such a hook needs `helm --wait`, or Helm would run the hook
 * before the workloads are ready.
 */
async function mayHavePostInstallHook(folder: string): Promise<boolean> {
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const content = await readFile(join(entry.parentPath, entry.name))
    const isArchive = content[0] === 0x1f && content[1] === 0x8b
    const text = isArchive
      ? await promisify(gunzip)(content, { maxOutputLength: MAX_BYTES }).catch(() => undefined)
      : content
    if (text === undefined || text.includes('post-install') || (isArchive && text.includes('.tgz\0'))) return true
  }
  return false
}
