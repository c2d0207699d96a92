/**
 * `npm run assets` fetches the programs that tests need and that not every machine has. Without arguments, it fetches the real Kubernetes
 * and what its nodes need to run containers. Each argument names something that fewer tests need.
 */

import { ensureContainers } from './containers.ts'
import { buildJudges } from './judges.ts'
import { buildKobectl } from './kobectl.ts'
import { assetsDir, ensureKubernetes } from './kubernetes.ts'
import { ensureRecordedKubernetes } from './kubernetes-from-source.ts'
import { ensureShells } from './shells.ts'

const GETTERS: Readonly<Record<string, () => number>> = {
  kubernetes: getKubernetes,
  source: getRecordedKubernetes,
  kobectl: buildKobectl,
  judges: buildJudges,
  shells: getShells,
}

process.exitCode = main(process.argv.slice(2))

function main([what = 'kubernetes', ...rest]: readonly string[]): number {
  const get = GETTERS[what]
  if (rest.length === 0 && get !== undefined) return get()
  console.error(
    `npm run assets -- ${[what, ...rest].join(' ')}: say source, kobectl, judges or shells, or nothing for the real Kubernetes`,
  )
  return 2
}

/** Returns 1 only if there is no real API server. Missing container tools are tolerated, because fewer tests need them. */
function getKubernetes(): number {
  const kubernetes = ensureKubernetes()
  if (typeof kubernetes !== 'string') console.error(kubernetes.skipped)
  const containers = ensureContainers()
  if (typeof containers !== 'string') console.error(`Tests on a real cluster are skipped: ${containers.skipped}`)
  const assets = assetsDir()
  if (assets === undefined)
    console.error('Tests with a real API server are skipped. KUBEBUILDER_ASSETS may name its folder.')
  else console.log(`The real API server for tests is in ${assets}`)
  return assets === undefined ? 1 : 0
}

function getRecordedKubernetes(): number {
  console.log(`The recorded version of Kubernetes is in ${ensureRecordedKubernetes()}`)
  return 0
}

function getShells(): number {
  const shells = ensureShells()
  if ('skipped' in shells) {
    console.error(`${shells.skipped}. Tests of completion are skipped without them.`)
    return 1
  }
  console.log(`zsh is ${shells.zsh}, fish is ${shells.fish}`)
  return 0
}
