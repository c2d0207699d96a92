/**
 * `npm run e2e [-- [--host real] [name ...]]`: the end-to-end tests, telling what they do.
 * Names pick test files (`first-lease`, `upgrade`, `restart`, ...). `--host real`: a real kube-apiserver and etcd are the host.
 * `-t PATTERN` runs only the tests whose names match.
 */

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { ensureKubectl } from './assets/kubectl.ts'
import { assetsDir } from './assets/kubernetes.ts'
import { ensureShells } from './assets/shells.ts'
import { installSuiteTools } from './assets/suite-tools.ts'
import { whyNoClusterNow } from './cluster/clusters.ts'

const ROOT = join(import.meta.dirname, '..')
/** Without a cluster these would pass by skipping what they are run for. */
const NEEDS_CLUSTER = ['cluster', 'install', 'install/guide', 'install/ingress', 'pods-and-data', 'real-nodes']
const { values, positionals } = parseArgs({
  options: { host: { type: 'string', default: 'embedded' }, test: { type: 'string', short: 't', default: '' } },
  allowPositionals: true,
})

const only = values.test === '' ? [] : ['-t', values.test]
process.exitCode = main(values.host, positionals)

function main(host: string, names: readonly string[]): number {
  if (host !== 'embedded' && host !== 'real') {
    console.error(`--host ${host}: use embedded or real`)
    return 2
  }
  if (host === 'real' && assetsDir() === undefined) {
    console.error(
      'There is no real kube-apiserver and etcd here: run `npm run assets` first, or set KUBEBUILDER_ASSETS.',
    )
    return 2
  }
  const tools = ensureKubectl(ROOT)
  if ('skipped' in tools) console.log(`Tests that need the real kubectl are skipped: ${tools.skipped}`)
  const shells = ensureShells()
  if ('skipped' in shells) console.log(`Tests of completion in zsh and fish are skipped: ${shells.skipped}`)
  if (!installSuiteTools(names)) return 1
  if (!hasClusterFor(names)) return 2
  const files = names.map((name) => `test/e2e/${name}`)
  const result = spawnSync('vitest', ['run', '--project', 'e2e', '--reporter=verbose', ...only, ...files], {
    cwd: ROOT,
    stdio: 'inherit',
    // A file that is named is run in full.
    env: { ...process.env, KOBE_TEST_HOST: host, ...(names.length === 0 ? {} : { KOBE_E2E_LONG: '1' }) },
  })
  return result.status ?? 1
}

function hasClusterFor(names: readonly string[]): boolean {
  const suite = names.find((name) => NEEDS_CLUSTER.includes(name))
  const why = whyNoClusterNow()
  if (suite === undefined || why === undefined) return true
  console.error(`The suite ${suite} needs a real cluster, which cannot run here: ${why}`)
  return false
}
