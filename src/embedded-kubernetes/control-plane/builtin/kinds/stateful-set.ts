/** Defaults and validates StatefulSets [k8s apps/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { cloneJson, equalJson } from '../../schema/json.ts'
import { at, ensureFields, except, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { validateCollisions, validateReplicaCounts } from '../validation/status.ts'
import { dnsLabel, matching } from '../validation/syntax.ts'
import { validateSelectedPods } from '../validation/workload.ts'
import { validateClaimSpec } from './persistent-volume-claim.ts'
import { defaultPodTemplate, keepHostPorts } from './pod/defaults.ts'

export const statefulSetStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['currentReplicas', 'updatedReplicas']),
  validateStatusUpdate: validateCollisions,
  defaults(statefulSet) {
    const spec = ensureFields(statefulSet, 'spec')
    setDefault(spec, 'podManagementPolicy', 'OrderedReady')
    setDefault(spec, 'replicas', 1)
    setDefault(spec, 'revisionHistoryLimit', 10)
    const strategy = ensureFields(spec, 'updateStrategy')
    if (at(strategy, 'type') === undefined) {
      strategy['type'] = 'RollingUpdate'
      ensureFields(strategy, 'rollingUpdate')
    }
    const rolling = at(strategy, 'rollingUpdate')
    if (isFields(rolling)) setDefault(rolling, 'partition', 0)
    const retention = ensureFields(spec, 'persistentVolumeClaimRetentionPolicy')
    setDefault(retention, 'whenDeleted', 'Retain')
    setDefault(retention, 'whenScaled', 'Retain')
    for (const claim of listAt(spec, 'volumeClaimTemplates').filter(isFields)) defaultClaim(claim)
    defaultPodTemplate(spec)
  },
  prepareForUpdate: keepHostPorts,
  validate(statefulSet) {
    const spec = statefulSet.get('spec')
    spec.get('podManagementPolicy').is(matching([/^(OrderedReady|Parallel)$/, "must be 'OrderedReady' or 'Parallel'"]))
    validateUpdateStrategy(spec.get('updateStrategy'))
    spec.notNegative('replicas', 'minReadySeconds', 'ordinals.start', 'updateStrategy.rollingUpdate.partition')
    validateIdentities(statefulSet)
    validateSelectedPods(spec.with(withClaimVolumes(spec.value)), 'StatefulSet')
  },
  validateCreate(statefulSet) {
    for (const claim of statefulSet.items('spec.volumeClaimTemplates')) validateClaimSpec(claim.get('spec'))
  },
  validateUpdate: validateStatefulSetUpdate,
}

function validateUpdateStrategy(strategy: Field): void {
  const type = strategy.get('type').text
  if (type === 'OnDelete')
    strategy.get('rollingUpdate').ifSet((rolling) => rolling.invalid("only allowed for updateStrategy 'RollingUpdate'"))
  else if (type !== 'RollingUpdate') strategy.invalid("must be 'RollingUpdate' or 'OnDelete'")
}

/** Validates the fields that give each pod its own host name and storage. */
function validateIdentities(statefulSet: Field): void {
  for (const name of statefulSet.present('metadata.name', 'spec.serviceName')) if (!name.isEmpty) name.is(dnsLabel)
  for (const policy of statefulSet
    .get('spec.persistentVolumeClaimRetentionPolicy')
    .present('whenDeleted', 'whenScaled'))
    policy.oneOf('Retain', 'Delete')
}

/** Gives a volume claim template the type, volume mode and phase that a standalone PersistentVolumeClaim has by default. */
function defaultClaim(claim: Fields): void {
  claim['apiVersion'] = 'v1'
  claim['kind'] = 'PersistentVolumeClaim'
  setDefault(ensureFields(claim, 'spec'), 'volumeMode', 'Filesystem')
  setDefault(ensureFields(claim, 'status'), 'phase', 'Pending')
}

/**
 * Returns the StatefulSet's spec with a pod volume for each claim template, so that mounts of those claims pass
 * validation. `setSpec` is not modified.
 */
function withClaimVolumes(setSpec: unknown): unknown {
  const claims = listAt(setSpec, 'volumeClaimTemplates')
  if (claims.length === 0) return setSpec
  const copy = cloneJson(setSpec)
  const spec = fieldsAt(copy, 'template.spec')
  const names = [...new Set(claims.map((claim) => textAt(claim, 'metadata.name')))]
  const others = listAt(spec, 'volumes').filter((volume) => !names.includes(textAt(volume, 'name')))
  spec['volumes'] = [...others, ...names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))]
  return copy
}

const STATEFUL_SET_UPDATABLE = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
]

function validateStatefulSetUpdate(statefulSet: Field, old: Field): void {
  const fixed = (object: Field): Fields => except(object.get('spec').value, ...STATEFUL_SET_UPDATABLE)
  if (equalJson(fixed(statefulSet), fixed(old))) return
  const names = STATEFUL_SET_UPDATABLE.map((name) => `'${name}'`)
  const list = `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
  statefulSet.get('spec').refuse(`updates to statefulset spec for fields other than ${list} are forbidden`)
}
