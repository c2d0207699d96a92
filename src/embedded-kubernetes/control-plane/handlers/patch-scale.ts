import { findingsOf } from './api-request.ts'
import { ownersOf } from './field-manager.ts'
import { isApply, patched, readPatch } from './patch-object.ts'
import { writeScale } from './scale.ts'
import { scaleDefinition } from './scale-definition.ts'
import { writeInTurns } from './write-in-turns.ts'

export const patchScale = writeInTurns(async (request, run) => {
  if (isApply(request)) return await (await import('./apply-scale.ts')).applyScale(request, run)
  const apply = await readPatch(request, scaleDefinition(request.definition), findingsOf(request.query, 'PatchOptions'))
  return await run(writeScale(request, await ownersOf(request, 'PatchOptions'), (scale) => patched(apply, scale)))
})
