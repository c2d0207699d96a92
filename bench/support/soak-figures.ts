/** What a soak measures, from outside the processes. */
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { codeOf } from '../../src/base/error-code.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { stateDirAt } from '../../src/operator/start/state-dir.ts'
import type { SoakedKobe } from './soak-kobe.ts'
import type { Sample } from './soak-verdict.ts'

const MIB = 2 ** 20
const INSPECTOR_TIMEOUT_MS = 300_000

export async function takeSample(kobe: SoakedKobe): Promise<Pick<Sample, 'figures' | 'residentMiB'>> {
  const figures: Record<string, number> = {}
  const residentMiB: Record<string, number> = {}
  let descriptors = 0
  for (const [name, output] of Object.entries(kobe.outputs())) {
    const usage = await afterCollection(output, '({ pid: process.pid, ...process.memoryUsage() })')
    const { pid, heapUsed, external, rss } = usage as NodeJS.MemoryUsage & { pid: number }
    figures[`${name}HeapKiB`] = Math.round((heapUsed + external) / 1024)
    descriptors += readdirSync(`/proc/${pid}/fd`).length
    residentMiB[name] = Math.round(rss / MIB)
  }
  const files = readdirSync(kobe.stateDir, { recursive: true, encoding: 'utf8' })
    .map((name) => join(kobe.stateDir, name))
    .filter((path) => !isOperatorLog(kobe.stateDir, path))
  const bytes = files.reduce((sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0)
  const others = {
    descriptors,
    processes: countProcesses(kobe),
    objects: await countObjects(kobe.host),
    metricSeries: await countSeries(kobe.api.target.endpoint),
    files: files.length,
    diskKiB: Math.round(bytes / 1024),
  }
  return { figures: { ...figures, ...others }, residentMiB }
}

export async function writeHeapSnapshots(kobe: SoakedKobe, folder: string, suffix: string): Promise<void> {
  mkdirSync(folder, { recursive: true })
  for (const [name, output] of Object.entries(kobe.outputs())) {
    const path = JSON.stringify(join(folder, `${name}-${suffix}.heapsnapshot`))
    await afterCollection(output, `process.getBuiltinModule('node:v8').writeHeapSnapshot(${path})`)
  }
}

/** Evaluates an expression in the process that has printed `output`. */
async function afterCollection(output: string, expression: string): Promise<unknown> {
  const url = output.match(/(?<=Debugger listening on )ws:\S+/g)?.at(-1)
  if (url === undefined) throw new Error(`a process has not printed the address of its inspector:\n${output}`)
  const socket = new WebSocket(url)
  const signal = AbortSignal.timeout(INSPECTOR_TIMEOUT_MS)
  const send = async (method: string, params = {}) => {
    socket.send(JSON.stringify({ id: 1, method, params }))
    const [{ data }] = await once(socket, 'message', { signal })
    const { result } = JSON.parse(data)
    if (result === undefined || result.exceptionDetails) throw new Error(`${method} failed: ${data}`)
    return result
  }
  try {
    await once(socket, 'open', { signal })
    // The second collection takes what the finalizers of the first have let go.
    await send('HeapProfiler.collectGarbage')
    await send('HeapProfiler.collectGarbage')
    return (await send('Runtime.evaluate', { expression, returnByValue: true })).result.value
  } finally {
    socket.close()
  }
}

/** The operator's children, which include zombies, and the adopted processes, which name their folder. */
function countProcesses({ stateDir, operatorPid }: SoakedKobe): number {
  const isOurs = (pid: string): boolean => {
    try {
      const isChild = readFileSync(`/proc/${pid}/status`, 'utf8').includes(`PPid:\t${operatorPid()}\n`)
      return isChild || readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(stateDir)
    } catch (error) {
      if (['ENOENT', 'ConvergenceCH'].includes(codeOf(error))) return false
      throw error
    }
  }
  return 1 + readdirSync('/proc').filter((name) => /^\d+$/.test(name) && isOurs(name)).length
}

/** Every object of every kind that the host serves. */
async function countObjects(host: KubeClient): Promise<number> {
  const { groups } = (await host.raw('GET', '/apis')) as { groups: { preferredVersion: { groupVersion: string } }[] }
  let count = 0
  for (const path of ['/api/v1', ...groups.map(({ preferredVersion }) => `/apis/${preferredVersion.groupVersion}`)]) {
    const { resources } = (await host.raw('GET', path)) as { resources: { name: string; verbs: string[] }[] }
    for (const { name } of resources.filter(({ verbs }) => verbs.includes('list')))
      count += ((await host.raw('GET', `${path}/${name}`)) as { items: unknown[] }).items.length
  }
  return count
}

/** Buckets are left out: they make the first request to a route look like growth. */
async function countSeries(endpoint: string): Promise<number> {
  const response = await fetch(`${endpoint}/metrics`)
  const text = await response.text()
  if (!response.ok) throw new Error(`/metrics answered ${response.status}: ${text}`)
  return text.split('\n').filter((line) => /^\w/.test(line) && !line.includes('_bucket{')).length
}

/** The log is rotated at a fixed size that no soak reaches, so it is reported apart from the disk. */
const isOperatorLog = (stateDir: string, path: string): boolean => path.startsWith(stateDirAt(stateDir).operatorLog)

/** Returns the errors that the operators have logged, and how often each warning was. */
export function readLog(stateDir: string) {
  const paths = readdirSync(stateDir).map((name) => join(stateDir, name))
  const texts = paths.filter((path) => isOperatorLog(stateDir, path)).map((path) => readFileSync(path, 'utf8'))
  const lines = texts.flatMap((text) => text.split('\n'))
  const warnings: Record<string, number> = {}
  for (const line of lines.filter((one) => one.startsWith('{"level":"warn"'))) {
    const { reason, msg } = JSON.parse(line)
    warnings[reason ?? msg] = (warnings[reason ?? msg] ?? 0) + 1
  }
  const errors = lines.filter((line) => /^{"level":"(error|fatal)"/.test(line))
  return { errors, warnings, kiB: Math.round(texts.join('').length / 1024) }
}
