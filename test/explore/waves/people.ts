/** Does what the people of a campaign do at noon: they repair machines, edit the file, and follow the advice of the last night. */

import { DAY_MS } from '../../../src/base/day.ts'
import type { Mishap } from './campaign.ts'
import { isWhole, type Line } from './chronicle.ts'
import type { Life } from './life.ts'
import { perform } from './lines.ts'
import { applyRemedy, machinesIn, openHarms, uncordon } from './machines.ts'

export const REJECTED = 'is rejected'

/** Without a number, the script is a new one. */
function editScript(life: Life, script = 1 + Math.max(1, ...life.story.edits.map((one) => one.script))): void {
  const { story, fleet } = life
  life.script = script
  life.isEdited = story.campaign.edits === 'includedFile'
  story.edits.push({ at: fleet.clock.now(), script, isBad: script === life.badScript })
}

export function putInBadScript(life: Life): void {
  const isFirst = life.story.lines.length === 0
  life.badScript = isFirst ? life.script : 1 + Math.max(1, ...life.story.edits.map((one) => one.script))
  editScript(life, life.badScript)
  life.isEdited &&= !isFirst
}

/** Returns how many noons there have been since the bad script first did harm or failed, this one included. */
function noonsSinceHarm({ story, fleet, badScript }: Life): number {
  const failure = story.calls.find(({ script, hasSucceeded }) => script === badScript && hasSucceeded === false)
  const since = Math.min(story.harms[0]?.from ?? Infinity, failure?.at ?? Infinity)
  return since === Infinity ? 0 : Math.ceil((fleet.clock.now() - since) / DAY_MS)
}

const RETURN_NIGHTS = 4

function editAfterHarm(life: Life, noon: number): void {
  const { response, edits } = life.story.campaign
  const { correctsAt, returnsAt = Infinity } = response
  const isBad = life.script === life.badScript
  if (isBad && noon >= correctsAt && !(noon >= returnsAt && noon < returnsAt + RETURN_NIGHTS)) editScript(life)
  // Kobe cannot know that an included file is the old one again.
  else if (noon === returnsAt && edits !== 'includedFile') editScript(life, life.badScript)
}

/** People act on what they see of the harm, whether or not Kobe has told them of it. */
async function respondToHarm(life: Life): Promise<void> {
  const { repairsAt, decision, decidesAt } = life.story.campaign.response
  const noon = noonsSinceHarm(life)
  if (noon === 0) return
  if (noon >= repairsAt)
    for (const machine of new Set([...openHarms(life).map(({ cause }) => cause.machine), ...life.broken.keys()]))
      applyRemedy(life, machine)
  if (decision && noon === decidesAt && life.script === life.badScript)
    await perform(life, { verb: decision === 'aborts' ? 'abort' : 'approve' })
  editAfterHarm(life, noon)
}

/** Pastes the first line of the advice. Without one, an error may still advise to uncordon a node that has been repaired. */
async function decideOnNodes(life: Life, { error, printed }: Line): Promise<void> {
  if (printed) return await perform(life, { pasted: printed })
  const [, context = '', names = ''] = /^(c\d):.*uncordon (worker-\d+(?:, worker-\d+)*)/.exec(error) ?? []
  for (const machine of machinesIn(life, context)) if (names.split(', ').includes(machine.node)) uncordon(life, machine)
}

/** Returns the words of the last `kobe node approve` that a line has advised. */
const approvalIn = ({ text }: Line, more = ''): string[] | undefined =>
  [...text.matchAll(new RegExp(`\`(kobe node approve [^\`]*${more})\``, 'g'))].at(-1)?.[1]?.split(' ')

/** A rejection of a script that they trust is lifted only after three nights, so that the judge sees it hold. */
const PATIENCE = 3

async function followAdvice(life: Life): Promise<void> {
  const nights = life.story.lines.filter((one) => isWhole(one) && one.end !== 'Killed' && one.script === life.script)
  const last = nights.at(-1)
  if (last === undefined || last.to < life.fleet.clock.now() - DAY_MS) return
  const isTrusted = life.script !== life.badScript || noonsSinceHarm(life) === 0
  if (last.error.includes(REJECTED)) {
    const rejected = nights.slice(-PATIENCE).filter(({ error }) => error.includes(REJECTED))
    if (isTrusted && rejected.length === PATIENCE) await perform(life, { pasted: approvalIn(last, 'yaml')! })
    return
  }
  const approval = approvalIn(last, last.error.includes('stricter rules') ? 'yaml' : String.raw`--context c\d`)
  if (approval) await perform(life, { pasted: approval })
  else if (isTrusted) await decideOnNodes(life, last)
}

async function interfere(life: Life, { kind, context }: Mishap): Promise<void> {
  if (kind === 'abort') await perform(life, { verb: 'abort' })
  if (kind === 'byHand' && !life.isEdited) await perform(life, { only: context })
  if (kind === 'editsScript' && life.script !== life.badScript) editScript(life)
  if (kind !== 'editsWaves') return
  life.waves = life.waves.map((wave) =>
    wave.contexts.includes(context)
      ? { ...wave, bakeMs: wave.bakeMs > DAY_MS ? DAY_MS / 4 : wave.bakeMs + DAY_MS, maxClusters: 3 - wave.maxClusters }
      : wave,
  )
  life.story.edits.push({ at: life.fleet.clock.now(), script: life.script, isBad: life.script === life.badScript })
}

export async function liveNoon(life: Life, night: number): Promise<void> {
  const { campaign, spans } = life.story
  await respondToHarm(life)
  if (!spans.some(({ kind, to }) => kind === 'unattended' && to === Infinity)) await followAdvice(life)
  for (const mishap of campaign.mishaps) if (mishap.night === night) await interfere(life, mishap)
}
