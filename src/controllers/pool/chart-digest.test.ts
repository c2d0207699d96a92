import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { aPool, aReady, observedPool, T0 } from '../../../test/support/fixtures/builders.ts'
import type { Chart } from '../../api/v1alpha1/cluster-template.ts'
import { planPool } from '../../core/pool/plan-pool.ts'
import { tarOf } from '../../net/tar.ts'
import { createLocalCharts } from './chart-digest.ts'
import { createSpecInputs } from './spec-inputs.ts'

function aChart() {
  const path = mkdtempSync(join(tmpdir(), 'kobe-chart-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  const write = (name: string, content: string | Buffer = 'a'): void => {
    mkdirSync(dirname(join(path, name)), { recursive: true })
    writeFileSync(join(path, name), content)
  }
  write('Chart.yaml')
  write('.helmignore', 'build/\n')
  write('files/.env')
  write('build/out')
  const inputs = createSpecInputs(true)
  const sources = { operator: {}, backends: new Map(), caches: { bootstraps: { get: () => undefined } } }
  const poolOf = (chart: Chart = {}) =>
    aPool({ size: 1, addons: [{ name: 'shop', holdUpgrade: false, chart: { path, ...chart } }] })
  const hashOf = (chart?: Chart) => inputs.hashOf(poolOf(chart), sources)
  const hash = (chart?: Chart): string => {
    const state = hashOf(chart)
    return state.state === 'known' ? state.hash : state.message
  }
  return { path, write, hash, hashOf, poolOf }
}

test('a hidden file that Helm loads is part of the hash, and so is a values file', () => {
  const { path, write, hash } = aChart()
  const chart = { valuesFile: join(path, 'build', 'out') }
  const hashes = [hash(chart)]
  for (const name of ['files/.env', 'build/out']) {
    write(name, 'changed')
    hashes.push(hash(chart))
  }
  expect(new Set(hashes).size).toBe(3)
})

test.each<[string, () => string | Buffer]>([
  ['build/large', () => Buffer.alloc(21 * 2 ** 20)],
  ['templates/.deployment.yaml.swp', () => 'a'],
  ['.git/index', () => 'a'],
  ['.kobe/host.kubeconfig', () => 'a'],
  ['.config/kobe/config.json', () => 'a'],
  ['kubeconfig', () => 'clusters:\n- cluster:\n    server: "https://127.0.0.1:7443/connect/lease-0123456789ab"\n'],
  ['kubeconfig.lock', () => ''],
  ['kubeconfig.0123abcd.tmp', () => ''],
  ['prepared.kobe', () => 'kobe-cluster 1 2 3\n'],
])('%s is not', (name, content) => {
  const { write, hash } = aChart()
  const before = hash()
  write(name, content())
  expect(hash()).toBe(before)
})

test('a backup is not, but another archive is', async () => {
  const { path, write, hash } = aChart()
  write('.kobe/host.kubeconfig', 'a')
  write('état/host.kubeconfig', 'a')
  write('files/host.txt', 'a')
  const before = hash()
  write('.kobe-backup-a1B2c3/archive', '')
  execFileSync('tar', ['-czf', 'backup.tgz', './.kobe'], { cwd: path })
  for (const name of ['.kobe', 'état']) write(`of-${name}.tgz`, gzipSync(await buffer(tarOf(path, [`./${name}`]))))
  expect(hash()).toBe(before)
  execFileSync('tar', ['-czf', 'files.tgz', './files'], { cwd: path })
  expect(hash()).not.toBe(before)
})

test('a chart that Helm could not load has no hash, and the reason is named', () => {
  const { path, write, hash } = aChart()
  symlinkSync('missing', join(path, 'link'))
  expect(hash()).toContain('link is not a regular file')
  write('.helmignore', 'link\n')
  write('large', Buffer.alloc(21 * 2 ** 20))
  expect(hash()).toContain('more than 5000 files or 20971520 bytes')
  write('.helmignore', '**/large')
  expect(hash()).toContain('Helm does not support **')
})

test('a member of an earlier release is stamped again, unless its chart has changed since', () => {
  const { write, hashOf, poolOf } = aChart()
  const first = hashOf()
  const instances = [aReady({ specHash: (first.state === 'known' && first.formerHash?.()) || '', specHashVersion: 1 })]
  const actions = () =>
    planPool(observedPool({ pool: poolOf(), instances, specHash: hashOf() }), T0).actions.filter(
      ({ kind }) => kind !== 'StoreTemplate',
    )
  expect(actions()).toMatchObject([{ kind: 'StampInstance', specHashVersion: 2 }])
  write('Chart.yaml', 'changed')
  expect(actions()).toMatchObject([{ kind: 'CreateInstance' }])
})

test('the former digest is the one that earlier releases computed', () => {
  expect(createLocalCharts().formerDigestOf(aChart().path)).toBe(
    '296799a3ff2bc054bb6f21826c6f3f5c2ff09758f5dd1c1ee7d143c6a7e4be95',
  )
})
