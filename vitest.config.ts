import { relative } from 'node:path'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import {
  COMPILE_CACHE,
  patternsOf,
  QUEUE_TIERS,
  QUICK_TIERS,
  ROOT,
  TIER_NAMES,
  TIERS,
  type Tier,
} from './scripts/tests/tiers.ts'
import { longestFirst, RECORD, readTimes } from './scripts/tests/times.ts'

/** vitest knows the times of files only from an earlier run in the same folder, which a fresh clone lacks. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const hasSeveralTiers = new Set(files.map(({ project }) => project)).size > 1
    // The files of a quick tier must follow each other to share a process, and a new record must not reorder files that share a cluster.
    if (files.some(({ project: { config } }) => config.maxWorkers === 1 || (hasSeveralTiers && !config.isolate)))
      return sorted
    const order = longestFirst(readTimes(RECORD))
    return sorted.sort((a, b) => order(relative(ROOT, a.moduleId), relative(ROOT, b.moduleId)))
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: TIER_NAMES.map((name, index) => {
      const { workers, timeoutMs, sharesProcess, exclude = [] }: Tier = TIERS[name]
      return {
        test: {
          name,
          include: patternsOf(name),
          exclude,
          isolate: !sharesProcess,
          // Node runs the sources as it does in production, which is also faster than Vite's transform.
          experimental: { viteModuleRunner: false, nodeLoader: false },
          setupFiles: ['scripts/tests/setup.ts'],
          maxWorkers: workers,
          sequence: { groupOrder: QUICK_TIERS.includes(name) ? 1 : QUEUE_TIERS.includes(name) ? 2 : 1 + index },
          testTimeout: timeoutMs,
          hookTimeout: timeoutMs,
          // The default of one second is too short when several files share two cores.
          expect: { poll: { timeout: 15_000, interval: QUEUE_TIERS.includes(name) ? 200 : 50 } },
          // kubectl, Helm, etcd and kube-apiserver need about a third less processor time with a larger heap.
          env: ['cluster', 'release'].includes(name) ? {} : { GOGC: '600', NODE_COMPILE_CACHE: COMPILE_CACHE },
        },
      }
    }),
  },
})
