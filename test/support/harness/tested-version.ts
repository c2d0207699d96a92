/** Lets the guides show current versions of Kubernetes, whichever version the tests run on. */
import { previousKubernetes, testKubernetes } from '../../../scripts/assets/kubernetes.ts'
import { minorOf } from '../../../src/api/kubernetes-versions.ts'
import type { Block } from './manual.ts'

/** In a guide, 1.38 stands for the tested version, and 1.37 for the one before it. */
export const onTestedKubernetes = (text: string): string =>
  text.replace(/(?<![\d.])1\.3([78])(\.\d+)?\b/g, (_all, digit: string, patch: string | undefined) => {
    const version = digit === '8' ? testKubernetes() : previousKubernetes()
    return patch === undefined ? minorOf(version) : version.slice(1)
  })

export const blockOnTestedKubernetes = (block: Block): Block => ({
  ...block,
  lines: block.lines.map(onTestedKubernetes),
  ...(block.output && { output: block.output.map(onTestedKubernetes) }),
})
