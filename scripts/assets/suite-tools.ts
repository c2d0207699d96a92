/** The programs that only some e2e suites need. */
import { buildJudges, type JudgeName } from './judges.ts'
import { installPreviousKubelet } from './previous-kubelet.ts'

const JUDGES: Readonly<Record<string, readonly JudgeName[]>> = {
  judges: ['controller-runtime', 'fabric8', 'python'],
  aws: ['moto'],
  cloudstack: ['cs'],
}

/** `names` are suites, or files in them such as `aws/rotation`. False if a judge could not be built. */
export function installSuiteTools(names: readonly string[]): boolean {
  const suites = new Set(names.map((name) => name.replace(/\/.*/, '')))
  if (suites.has('scale-upgrade')) installPreviousKubelet()
  return buildJudges([...suites].flatMap((suite) => JUDGES[suite] ?? [])) === 0
}
