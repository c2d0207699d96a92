/** What the tests of the guides to URLs share. Traefik listens on loopback, with a certificate that nobody trusts. */

import { once } from 'node:events'
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseEnv } from 'node:util'
import { expect } from 'vitest'
import { parse } from 'yaml'
import { blocksOf, expectPrinted } from '../../../support/harness/manual.ts'
import { machineAddress } from '../../../support/harness/real-cluster.ts'
import { shellOk } from '../../../support/harness/shell.ts'
import { blockOnTestedKubernetes } from '../../../support/harness/tested-version.ts'
import type { VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { kubectl, ROOT } from '../../../support/run.ts'

export const URL_GUIDE = 'docs/guides/vkobe-urls.md'
export const POLL = { timeout: 120_000, interval: 500 }

export interface Guest {
  readonly id: string
  readonly url: string
  readonly kubeconfigPath: string
}

export const hostOf = ({ url }: Pick<Guest, 'url'>): string => new URL(url).hostname
export const run = ({ kubeconfigPath }: Guest, line: string) =>
  kubectl(kubeconfigPath, line.split(' '), { timeoutMs: 120_000 })

export async function open(url: string): Promise<string> {
  const { port, host, pathname: path } = new URL(url)
  const options = { host: '127.0.0.1', port, path, headers: { host }, rejectUnauthorized: false, agent: false }
  const [response] = await once(get({ ...options, signal: AbortSignal.timeout(5000) }), 'response')
  return `${response.statusCode} ${(await text(response)).trim()}`
}

const blocksUnder = (page: string, section: string, wanted: string) =>
  blocksOf(page)
    .filter(({ heading, language }) => heading === section && language === wanted)
    .map(blockOnTestedKubernetes)

export const fileUnder = (page: string, section: string) =>
  parse(blocksUnder(page, section, 'yaml')[0]!.lines.join('\n'))

/** Runs the commands of a section, by default against the host, and returns what the last ones printed. */
export async function follow(world: VkobeWorld, page: string, section: string, env = {}): Promise<string> {
  const variables = { KUBECONFIG: world.cluster.kubeconfigPath, CURL_HOME: world.kobe.dir, ...env }
  const blocks = blocksUnder(page, section, 'sh')
  expect(blocks).not.toEqual([])
  let printed = ''
  for (const block of blocks) {
    printed = await shellOk(world.kobe, ['exec 2>&1', ...block.lines].join('\n'), variables)
    // Only the test's URLs have a port.
    expectPrinted(block, printed.replace(/(?<=example\.com):\d+/, ''))
  }
  return printed
}

/** Saves the guide's pool, for a Traefik on this machine. Returns its `backend.vkobe`. */
export async function savePool(world: VkobeWorld, page: string, port: number): Promise<{ ingress: object }> {
  const pool = fileUnder(page, 'Create the pool')
  const allowFrom = [{ cidr: `${await machineAddress(world.cluster)}/32` }]
  Object.assign(pool.spec.backend.vkobe.ingress, { allowFrom, port })
  writeFileSync(join(world.kobe.dir, 'pool.yaml'), JSON.stringify({ ...pool, spec: { ...pool.spec, maxClusters: 1 } }))
  writeFileSync(join(world.kobe.dir, '.curlrc'), 'insecure\nnoproxy = "*"\nconnect-to = "::127.0.0.1:"\n')
  symlinkSync(join(ROOT, 'deploy'), join(world.kobe.dir, 'deploy'))
  return pool.spec.backend.vkobe
}

export async function publishByGuide(world: VkobeWorld): Promise<Guest> {
  await world.ready('preview')
  await follow(world, URL_GUIDE, 'Publish an application')
  const variables = parseEnv(readFileSync(join(world.kobe.dir, 'lease.env'), 'utf8'))
  await follow(world, URL_GUIDE, 'Check that it works', variables)
  const { KOBE_LEASE_ID: id = '', KOBE_LEASE_URL: url = '', KUBECONFIG: kubeconfigPath = '' } = variables
  return { id, url, kubeconfigPath }
}

export async function publishByChart(world: VkobeWorld, pool: string): Promise<Guest> {
  const lease = await world.lease(pool)
  const guest = { ...lease, url: lease.url ?? '' }
  const chart = join(ROOT, 'test', 'assets', 'web-chart')
  await lease.helm('install', 'shop', chart, '--wait', `--set=ingress.host=${hostOf(guest)}`)
  return guest
}

export async function expectOwnNamesOnly(guests: readonly Guest[]): Promise<void> {
  for (const [guest, other] of [guests, guests.toReversed()] as [Guest, Guest][]) {
    // Traefik prefers the longer rule.
    await run(guest, `create ingress theft --rule=${hostOf(other)}/index.html=web:80`)
    await run(guest, `create ingress api --rule=api-${hostOf(guest)}/*=web:80`)
    await expect.poll(() => run(guest, 'events --for=ingress/theft'), POLL).toMatch(/Refused .*may not serve/)
    await expect.poll(() => open(guest.url.replace('//', '//api-')), POLL).toBe(`200 ${hostOf(guest)}`)
    expect(await open(`${other.url}/index.html`)).toBe(`200 ${hostOf(other)}`)
  }
}
