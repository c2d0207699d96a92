import { delimiter, resolve } from 'node:path'
import type { CommandContext } from './define-command.ts'

/** When KUBECONFIG names a missing file, kubectl tries localhost:8080 and fails with an error that does not mention the file. */
export function warnOfStaleKubeconfig({ env, cwd, output }: CommandContext, removed: readonly string[]): void {
  const paths = env.kubeconfig?.split(delimiter).filter(Boolean) ?? []
  const stale = paths.filter((path) => removed.includes(resolve(cwd, path)))
  if (stale.length === 0) return
  const advice = stale.length === paths.length ? 'run `unset KUBECONFIG`' : `remove ${stale.join(', ')} from it`
  output.hint(`KUBECONFIG still points to a released cluster: ${advice}`)
}
