/**
 * Handles server-side apply through `/scale`. Ownership and conflicts work as if the manager had applied only the
 * replicas field of the parent object.
 */

import { type Steps, step } from '../../../base/steps.ts'
import { applyServerSide, checkApplied } from '../apply/apply.ts'
import { type Conflict, conflictError } from '../apply/conflict-error.ts'
import { fieldElement } from '../apply/path-element.ts'
import { formatTime } from '../registry/core.ts'
import type { FieldOwners } from '../registry/field-owners.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { viewOf } from '../registry/view.ts'
import { prepareViews } from '../registry/webhook-conversion.ts'
import { isObject, type JsonObject } from '../schema/json.ts'
import type { Answer, ApiRequest } from './api-request.ts'
import { currentEntry } from './api-request.ts'
import { type ApplyOptions, applyOptionsOf, readApplied } from './apply-object.ts'
import { getAt, pathsOf, setAt, writeReplicas } from './scale.ts'
import { scaleDefinition } from './scale-definition.ts'
import type { RunWrite } from './write-in-turns.ts'

export async function applyScale(request: ApiRequest, run: RunWrite): Promise<Answer> {
  const options = applyOptionsOf(request)
  const applied = await readApplied(request, options.findings)
  checkApplied(scaleDefinition(request.definition), applied)
  return await run(writeApplied(request, applied, options))
}

function* writeApplied(request: ApiRequest, applied: JsonObject, { manager, force }: ApplyOptions): Steps<Answer> {
  const { core, definition } = request
  const current = currentEntry(request)
  yield* prepareViews(core, definition, [current])
  const live = viewOf(definition, current).copy()
  const outcome = yield* applyServerSide({
    registry: core.registry,
    definition,
    live,
    applied: wantedOf(request, applied),
    manager,
    force,
    subresource: 'scale',
    now: formatTime(core.now()),
  })
  if (outcome.kind === 'conflict') throw conflictError(outcome.conflicts.map(inScale))
  const owners: FieldOwners = () => step(outcome.managedFields)
  const path = pathsOf(definition).specReplicasPath
  // If the applied Scale omits replicas, the current value is kept.
  const replicas = getAt(outcome.object, path) ?? getAt(live, path)
  return yield* writeReplicas(request, { current, owners, scale: { ...applied, spec: { replicas } } })
}

/** Translates an applied `Scale` into the equivalent apply to the parent object, which sets only its replicas. */
function wantedOf({ definition, name = '' }: ApiRequest, scale: JsonObject): JsonObject {
  const { group, version, kind } = definition
  const wanted = { apiVersion: apiVersionOf(group, version), kind, metadata: { name } }
  const replicas = getAt(scale, '.spec.replicas')
  if (replicas !== undefined && isObject(scale['spec'])) {
    setAt(wanted, pathsOf(definition).specReplicasPath, replicas)
  }
  return wanted
}

/** Rewrites a conflict so that it names `.spec.replicas` of the `Scale`, wherever the parent kind stores its replicas. */
const inScale = ({ manager }: Conflict): Conflict => ({
  manager: {
    manager: manager.manager,
    operation: manager.operation,
    subresource: manager.subresource,
    apiVersion: 'autoscaling/v1',
  },
  path: [fieldElement('spec'), fieldElement('replicas')],
})
