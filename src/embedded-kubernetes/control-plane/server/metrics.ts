/** Answers `/metrics` with the server's version and the number of stored objects, under the metric names that kube-apiserver uses. */
import type { Answer } from '../handlers/api-request.ts'
import type { Core } from '../registry/core.ts'
import { storageName } from '../registry/kind-traits.ts'

export function metricsAnswer({ registry, store }: Core, version: Readonly<Record<string, string>>): Answer {
  const used = new Set(store.resources())
  const counts = [...registry.stored()]
    .map(storageName)
    .sort()
    .map((name) => `apiserver_storage_objects{resource="${name}"} ${used.has(name) ? store.collection(name).size : 0}`)
  const build = Object.entries({ git_version: version['gitVersion'], major: version['major'], minor: version['minor'] })
  const lines = [
    '# HELP apiserver_storage_objects Number of stored objects, by resource.',
    '# TYPE apiserver_storage_objects gauge',
    ...counts,
    '# HELP kubernetes_build_info Always 1. The labels give the version that the server reports.',
    '# TYPE kubernetes_build_info gauge',
    `kubernetes_build_info{${build.map(([label, value]) => `${label}=${JSON.stringify(value)}`).join(',')}} 1`,
  ]
  return { status: 200, contentType: 'text/plain; version=0.0.4; charset=utf-8', body: `${lines.join('\n')}\n` }
}
