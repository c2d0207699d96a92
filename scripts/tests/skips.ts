/** Which tools a test file needs, and which skips CI accepts. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { NEEDS_CGROUP_V1 } from '../assets/k3s-image.ts'
import { TOOLS, type ToolName } from '../assets/tools.ts'
import { IS_CGROUP_V2, whyNoCluster, whyNotOnGivenCluster } from '../cluster/clusters.ts'
import { whyNoEngine } from '../engine/engines.ts'
import { ROOT } from './tiers.ts'

export type ToolReasons = Partial<Record<ToolName, string | undefined>>

/**
 * CI accepts a skip only if one of these tools is missing and the machine cannot support it. Each entry holds the reason on such a machine
 * and is undefined elsewhere, so a failed download or build is never accepted.
 */
export const acceptedSkips = (): ToolReasons => ({
  cluster: whyNotOnGivenCluster() ?? whyNoCluster(),
  'any-cluster': whyNoCluster(),
  k3s: whyNoCluster() ?? (IS_CGROUP_V2 ? NEEDS_CGROUP_V1 : undefined),
  'control-plane-images': whyNoCluster(),
  docker: whyNoEngine(),
  image: whyNoCluster(),
  'policy-engine': whyNoCluster(),
  'metrics-server': whyNotOnGivenCluster() ?? whyNoCluster(),
  root: TOOLS.root.whyMissing() && 'only root can mount a small disk or change the owner of a file',
  postgres: TOOLS.root.whyMissing() && 'only root can install PostgreSQL',
  chromium: TOOLS.root.whyMissing() && 'only root can install Chromium',
  'git-history': TOOLS['git-history'].whyMissing() && 'earlier releases are built from the history of a full clone',
})

/** The tools that the calls of `needs(...)` in a test file name. */
export function toolsOf(file: string): ToolName[] {
  const calls =
    readFileSync(join(ROOT, file), 'utf8')
      .match(/(?<![.\w])needs\([^)]*\)/g)
      ?.join() ?? ''
  return (Object.keys(TOOLS) as ToolName[]).filter((tool) => calls.includes(`'${tool}'`))
}

/** Explains the skips of a file that needs `tools`. */
export function explainSkip(
  tools: readonly ToolName[],
  missing: ToolReasons,
  accepted: ToolReasons,
): { why: string; isAccepted: boolean } {
  const lacking = tools.filter((tool) => missing[tool] !== undefined)
  const reasons = lacking.map((tool) => `needs ${tool}: ${accepted[tool] ?? missing[tool]}`)
  return {
    why: reasons.join('; ') || 'no tool is missing',
    isAccepted: lacking.length > 0 && lacking.every((tool) => accepted[tool] !== undefined),
  }
}
