/** The programs that only some e2e suites need. */
import { ensureContainers } from './containers.ts'
import { buildJudges, type JudgeName } from './judges.ts'
import { ensureKubernetes } from './kubernetes.ts'
import { installPreviousKubelet } from './previous-kubelet.ts'

const JUDGES: Readonly<Record<string, readonly JudgeName[]>> = {
  judges: ['controller-runtime', 'fabric8', 'python'],
  aws: ['moto'],
  cloudstack: ['cs'],
}

/** Suites that skip tests without the real Kubernetes. */
const WITH_KUBERNETES = [
  'clients',
  'cloudstack',
  'cluster',
  'drain',
  'first-hour',
  'install',
  'kubectl',
  'no-harm',
  'pods-and-data',
  'real-control-nodes',
  'real-nodes',
  'rotation',
  'scale-upgrade',
  'verified',
]

/** `names` are suites, or files in them such as `aws/rotation`. False if a judge could not be built. */
export function installSuiteTools(names: readonly string[]): boolean {
  const suites = new Set(names.map((name) => name.replace(/\/.*/, '')))
  if (WITH_KUBERNETES.some((suite) => suites.has(suite))) {
    for (const programs of [ensureKubernetes(), ensureContainers()]) {
      if (typeof programs !== 'string') console.error(programs.skipped)
    }
  }
  if (suites.has('scale-upgrade')) installPreviousKubelet()
  return buildJudges([...suites].flatMap((suite) => JUDGES[suite] ?? [])) === 0
}
