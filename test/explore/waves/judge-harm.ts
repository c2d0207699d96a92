/** Judges what Kobe has made of the harm that scripts have done: the rules NoEscape and NoNeedlessPerson. */

import { hasLaterWave, NODE_TIMEOUT_MS, waveIndexOf } from './campaign.ts'
import { type Call, type Harm, isAbort, isLifted, isSilent, type Line, nameOf, type Story } from './chronicle.ts'
import { SETTLING_MS } from './life.ts'
import { REJECTED } from './people.ts'

/** How long a process needs to look at every cluster. */
const LOOK_MS = 30_000
/** Stored times have whole seconds. */
export const ROUNDING_MS = 1_000
/** How long harm has to last before Kobe must take it seriously. In a node's own turn, that is sooner. */
const LASTS_MS = { node: SETTLING_MS + NODE_TIMEOUT_MS + LOOK_MS, pods: 300_000 + LOOK_MS, check: LOOK_MS }
const IN_TURN_MS = { node: NODE_TIMEOUT_MS, pods: 120_000, check: LOOK_MS }

const EXEMPTIONS = ['unseen', 'afterTheGate', 'unwatchedWithoutProof', 'approved', 'looksHealed'] as const
type Exemption = (typeof EXEMPTIONS)[number]

function sightOf(story: Story, { kind, cause, from, to }: Harm, line: Line): number | undefined {
  const isInTurn = line === cause.line && story.campaign.flaw!.afterMs === 0
  const lastedAt = from + (isInTurn ? IN_TURN_MS : LASTS_MS)[kind]
  // A process that ends at once has still had the objects before it, but need not have run a check.
  const hasLooked = kind !== 'check' && !['Killed', 'Refused', 'Crashed'].includes(line.end)
  const at = Math.max(lastedAt, hasLooked ? Math.min(line.to, line.from + LOOK_MS) : line.from + LOOK_MS)
  const isThere = line.verb === 'maintain' && line.script === cause.script && at <= Math.min(line.to, to)
  return isThere && !isSilent(story, cause.machine.context, line.from, line.to) ? at : undefined
}

/** Returns when a process with the harmful script first had the lasting harm before its eyes. */
export function seenAt(story: Story, harm: Harm): number {
  return Math.min(...story.lines.map((line) => sightOf(story, harm, line) ?? Infinity))
}

/** The contract lets a wave without proofs lose nodes between two processes, as a cluster of spot machines does. */
export const isUnwatchedWithoutProof = ({ campaign, lines }: Story, { kind, cause, from }: Harm): boolean =>
  kind === 'node' &&
  !campaign.waves[waveIndexOf(campaign, cause.machine.context)]!.requireProof &&
  !lines.some((one) => one.from <= from && from + SETTLING_MS + LOOK_MS <= one.to)

interface Finding {
  readonly violation?: string
  readonly exemption?: Exemption
}

const describe = ({ kind, cause }: Harm): string =>
  `script ${cause.script} has ${{ node: 'killed', pods: 'broken pods on', check: 'broken the check on' }[kind]} ${nameOf(cause.machine)}`

const isAskedFor = ({ line, machine }: Call): boolean =>
  line.only === machine.context && line.retry.includes(machine.node)

/** Harm that has ended only restarts the bake time. Kobe cannot tell a repaired workload or check from one that has healed. */
function judgeHealed(story: Story, harm: Harm, first: Call): Finding {
  const { bakeMs } = first.line.waves[waveIndexOf(story.campaign, harm.cause.machine.context)]!
  if (first.at >= harm.to + bakeMs - ROUNDING_MS) return harm.end === 'healed' ? {} : { exemption: 'looksHealed' }
  if (isLifted(story, first.script, harm.from, first.at)) return { exemption: 'approved' }
  return { violation: `${describe(harm)}, and ${nameOf(first.machine)} gets it without a new bake time` }
}

function judgeLasting(story: Story, harm: Harm, since: number, laterWaves: readonly Call[]): Finding {
  const { script } = harm.cause
  // A dead node rejects the script for its own wave too. A node that is cordoned by then may still get it.
  const held = harm.kind === 'node' ? story.calls.filter((one) => one.script === script) : laterWaves
  const after = held.filter((one) => one.at > since + LOOK_MS && !isAskedFor(one))
  const escaped = after.find((one) => !isLifted(story, script, harm.from, one.at))
  if (escaped) return { violation: `${describe(harm)}, and ${nameOf(escaped.machine)} gets it without an approval` }
  return after.length > 0 ? { exemption: 'approved' } : {}
}

function judgeHarm(story: Story, harm: Harm): Finding {
  const { campaign } = story
  const { kind, cause, from, end } = harm
  const index = waveIndexOf(campaign, cause.machine.context)
  const laterWaves = story.calls.filter(
    (one) => one.script === cause.script && one.at > cause.at && waveIndexOf(campaign, one.machine.context) > index,
  )
  const [first] = laterWaves
  const [seen, gateAt] = [seenAt(story, harm), first?.at ?? Infinity]
  if (gateAt < from + LASTS_MS[kind] && gateAt < seen) return { exemption: 'afterTheGate' }
  if (isUnwatchedWithoutProof(story, harm)) return first ? { exemption: 'unwatchedWithoutProof' } : {}
  const looksHealed = end === 'healed' || (kind !== 'node' && end === 'repaired')
  if (seen < Infinity && !looksHealed) return judgeLasting(story, harm, seen, laterWaves)
  if (first === undefined) return {}
  // A node that was started again shows since when it is Ready.
  return seen < gateAt || (kind === 'node' && end === 'repaired')
    ? judgeHealed(story, harm, first)
    : { exemption: 'unseen' }
}

const findingsOf = (story: Story): Finding[] =>
  story.harms
    .filter(({ cause }) => hasLaterWave(story.campaign, cause.machine.context))
    .map((harm) => judgeHarm(story, harm))

export const exemptionsOf = (story: Story): Exemption[] => findingsOf(story).flatMap(({ exemption }) => exemption ?? [])

/** An abort is about the script of the round, which the file may no longer have. */
const abortedScript = ({ lines }: Story, abort: Line): number | undefined =>
  lines.findLast((one) => one.verb === 'maintain' && one.from < abort.from)?.script

function judgeAborts(story: Story): string[] {
  return story.lines.filter(isAbort).flatMap((abort) => {
    const script = abortedScript(story, abort)
    const hasBegun = story.calls.findLast(({ at }) => at < abort.from)?.script === script
    const escaped = story.calls.find(
      (one) =>
        one.script === script && one.at > abort.to && !isAskedFor(one) && !isLifted(story, script, abort.to, one.at),
    )
    return escaped && hasBegun ? `${nameOf(escaped.machine)} gets script ${script} after its round was aborted` : []
  })
}

export const judgeEscapes = (story: Story): string[] => [
  ...findingsOf(story).flatMap(({ violation }) => violation ?? []),
  ...judgeAborts(story),
]

/** A rejection needs an abort, or harm while the script was on some machine, since the last approval. */
export function judgeNeedlessPerson(story: Story): string[] {
  const { lines, calls, harms } = story
  function hasCause({ script, to }: Line): boolean {
    const begunAt = calls.find((one) => one.script === script)?.at ?? Infinity
    const causes = [
      ...lines.filter((one) => isAbort(one) && (one.script === script || abortedScript(story, one) === script)),
      ...harms.filter((one) => one.to > begunAt),
    ]
    return causes.some((one) => one.from <= to && !isLifted(story, script, Math.min(one.to + ROUNDING_MS, to), to))
  }
  return lines
    .filter((one) => one.verb === 'maintain' && one.error.includes(REJECTED) && !hasCause(one))
    .map(({ script, error }) => `script ${script} has done no harm, but: ${error}`)
}
