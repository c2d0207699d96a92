/**
 * Applies a manifest to a member, object by object. CRDs must be Established before the first object that follows them.
 * Progress is recorded per object, so if a call runs out of time or has to wait, the next call continues from there.
 */
import type { SetupContext } from '../setup-context.ts'
import { DONE, failed, runStep, type StepResult, waiting } from '../step-result.ts'
import { applyObject } from './apply-object.ts'
import { definitionsEstablished, isDefinition } from './established.ts'
import type { ManifestObject } from './parse-manifest.ts'

/**
 * Applies the objects of a manifest that have not been applied yet.
 * @param owner names the manifest in messages, such as `addon cni`. It must be unique within a member.
 */
export async function applyManifest(context: SetupContext, owner: string, text: string): Promise<StepResult> {
  const manifest = await context.parse(text)
  if (!manifest.valid) return failed(`${owner}: ${manifest.reason}`)
  for (const warning of manifest.warnings) context.warn(`${owner}: ${warning}`)
  const definitions: string[] = []
  for (const [index, object] of manifest.objects.entries()) {
    if (context.clock.monotonic() >= context.deadline) {
      return waiting(`${owner}: ${index} of ${manifest.objects.length} objects applied`)
    }
    const result = await applyOnce(context, owner, { object, definitions })
    if (result.state !== 'done') return result
  }
  return settleDefinitions(context, owner, definitions)
}

interface Position {
  readonly object: ManifestObject
  /** The earlier CRDs that may not be Established yet. */
  readonly definitions: string[]
}

async function applyOnce(context: SetupContext, owner: string, position: Position): Promise<StepResult> {
  const { object, definitions } = position
  const { done } = context.guest
  if (isDefinition(object)) definitions.push(object.name)
  const key = `object/${owner}/${object.hash}`
  if (done.has(key)) return DONE
  if (!isDefinition(object)) {
    const settled = await settleDefinitions(context, owner, definitions)
    if (settled.state !== 'done') return settled
    definitions.length = 0
  }
  const result = await runStep(`${owner}: ${object.position}`, () => applyObject(context, owner, object))
  if (result.state === 'done') done.add(key)
  return result
}

function settleDefinitions(context: SetupContext, owner: string, names: readonly string[]): Promise<StepResult> {
  return runStep(owner, async () => {
    const result = await definitionsEstablished(context.guest, context.clock, names)
    return result.state === 'done' ? result : { ...result, message: `${owner}: ${result.message}` }
  })
}
