/**
 * Sends the manifests of this folder, and every mutation of them, as dry runs. It compares the status and the fields that a rejection
 * names. Messages are left to the scenarios, because they change between Kubernetes releases.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAllDocuments } from 'yaml'
import type { Recording } from '../recordings.ts'
import { type Answer, type Endpoint, Transport } from '../transport.ts'
import { mutationsOf } from './mutations.ts'

const RECORDING = join(import.meta.dirname, '..', 'recorded', 'manifests.json')

/** Returns the responses by `Kind/name mutation`. With `every` set to n, only every nth mutation is sent. */
async function survey(endpoint: Endpoint, every = 1): Promise<Map<string, Answer>> {
  const transport = new Transport(endpoint)
  const answers = new Map<string, Answer>()
  try {
    for (const { apiVersion, kind, ...manifest } of readManifests()) {
      const path = `${await collectionOf(transport, apiVersion, kind)}?dryRun=All`
      const cases = [{ name: 'unchanged', value: manifest }, ...mutationsOf(manifest)]
      for (const { name, value } of cases.filter((_, index) => index % every === 0)) {
        const body = JSON.stringify({ apiVersion, kind, ...(value as object) })
        answers.set(`${kind}/${manifest.metadata.name} ${name}`, await transport.send({ method: 'POST', path, body }))
      }
    }
    return answers
  } finally {
    transport.close()
  }
}

export function readManifests(
  folder = import.meta.dirname,
): { apiVersion: string; kind: string; metadata: { name: string } }[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith('.yaml'))
    .flatMap((name) => parseAllDocuments(readFileSync(join(folder, name), 'utf8')))
    .map((document) => document.toJS())
}

export async function collectionOf(transport: Transport, apiVersion: string, kind: string): Promise<string> {
  const path = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  const { resources } = JSON.parse((await transport.send({ method: 'GET', path })).text)
  const { name, namespaced } = resources.find(
    (resource: { kind: string; name: string }) => resource.kind === kind && !resource.name.includes('/'),
  )
  return namespaced ? `${path}/namespaces/default/${name}` : `${path}/${name}`
}

/** Such as `201`, or `422 spec.replicas`. */
export function outcomeOf({ status, text }: Answer): string {
  const causes: { field: string }[] = status === 422 ? JSON.parse(text).details.causes : []
  return [status, ...new Set(causes.map(({ field }) => field).sort())].join(' ')
}

export async function recordSurvey(endpoint: Endpoint, server: Recording['server']): Promise<void> {
  const outcomes = Object.fromEntries([...(await survey(endpoint))].map(([name, answer]) => [name, outcomeOf(answer)]))
  writeFileSync(RECORDING, `${JSON.stringify({ server, outcomes }, undefined, 2)}\n`)
}

/** Mutations that get another status here, each with its topic in `docs/reference/control-plane-differences.md`. */
export const KNOWN_DIFFERENCES: readonly (readonly [mutation: RegExp, topic: string])[] = [
  [/^LimitRange\S+ \.metadata( removed|\.name removed|\.name = "")$/, 'LimitRange without a name'],
  [/\.nodePort = (-1|200|100001)$/, 'Node ports in a dry run'],
  [/^Pod\/volumes \.spec\.serviceAccountName (removed|= "")$/, 'Default ServiceAccount of a pod'],
  [/\.scaleDown\.policies = \[\]$/, 'Empty list of scaling policies'],
]

export interface SurveyResult {
  readonly gitVersion: string
  readonly total: number
  readonly sameStatus: number
  readonly sameFields: number
  /** Mutations whose status differs and that are not among the known differences. */
  readonly surprises: readonly string[]
}

export async function compareSurvey(endpoint: Endpoint, every = 1): Promise<SurveyResult> {
  const { server, outcomes } = JSON.parse(readFileSync(RECORDING, 'utf8'))
  const pairs = [...(await survey(endpoint, every))].map(([name, answer]) => ({
    name,
    ours: outcomeOf(answer),
    real: String(outcomes[name] ?? 'not recorded'),
  }))
  const differing = pairs.filter(({ ours, real }) => ours.slice(0, 3) !== real.slice(0, 3))
  return {
    gitVersion: server.gitVersion,
    total: pairs.length,
    sameStatus: pairs.length - differing.length,
    sameFields: pairs.filter(({ ours, real }) => ours === real).length,
    surprises: differing
      .filter(({ name }) => !KNOWN_DIFFERENCES.some(([known]) => known.test(name)))
      .map(({ name, ours, real }) => `${name}: real ${real}, ours ${ours}`),
  }
}
