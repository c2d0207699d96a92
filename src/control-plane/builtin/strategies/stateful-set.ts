/** StatefulSets [k8s apps/v1]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError } from '../../schema/field-error.ts'
import { cloneJson, equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, except, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../fields.ts'
import { checking, comparing, errorsOf, type Field } from '../validation/field.ts'
import { validateCollisions } from '../validation/status.ts'
import { validateClaimSpec } from '../validation/storage.ts'
import { dnsLabel } from '../validation/syntax.ts'
import { notNegative } from './checks.ts'
import { defaultPodTemplate } from './pod-spec-defaults.ts'
import { replicaCounts, specOf, validateTemplate } from './workloads.ts'

export const statefulSetStrategy: Strategy = {
  validateStatus: replicaCounts('currentReplicas', 'updatedReplicas'),
  validateStatusUpdate: comparing(validateCollisions),
  defaults(statefulSet) {
    const spec = specOf(statefulSet)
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
  validate: (statefulSet) => [
    ...eitherOf(statefulSet, 'spec.podManagementPolicy', ['OrderedReady', 'Parallel']),
    ...errorsOf(validateUpdateStrategy, at(statefulSet, 'spec.updateStrategy'), 'spec.updateStrategy'),
    ...notNegative(statefulSet, [
      'spec.replicas',
      'spec.minReadySeconds',
      'spec.ordinals.start',
      'spec.updateStrategy.rollingUpdate.partition',
    ]),
    ...errorsOf(validateIdentities, statefulSet),
    ...validateTemplate(withClaimVolumes(statefulSet), 'StatefulSet'),
  ],
  validateCreate: checking((statefulSet) => {
    for (const claim of statefulSet.items('spec.volumeClaimTemplates')) validateClaimSpec(claim.get('spec'))
  }),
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

function eitherOf(object: StoredObject, path: string, [one, other]: readonly [string, string]): FieldError[] {
  const value = textAt(object, path)
  return value === one || value === other ? [] : [invalidError(path, value, `must be '${one}' or '${other}'`)]
}

/** A claim template is defaulted like a standalone PersistentVolumeClaim. */
function defaultClaim(claim: Fields): void {
  claim['apiVersion'] = 'v1'
  claim['kind'] = 'PersistentVolumeClaim'
  setDefault(ensureFields(claim, 'spec'), 'volumeMode', 'Filesystem')
  setDefault(ensureFields(claim, 'status'), 'phase', 'Pending')
}

/** Adds a volume for each claim template, so that containers may mount it. */
function withClaimVolumes(statefulSet: StoredObject): StoredObject {
  const claims = listAt(statefulSet, 'spec.volumeClaimTemplates')
  if (claims.length === 0) return statefulSet
  const copy = cloneJson(statefulSet)
  const spec = fieldsAt(copy, 'spec.template.spec')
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

function validateStatefulSetUpdate(statefulSet: StoredObject, old: StoredObject): FieldError[] {
  const fixed = (object: StoredObject): Fields => except(object['spec'], ...STATEFUL_SET_UPDATABLE)
  if (equalJson(fixed(statefulSet), fixed(old))) return []
  const names = STATEFUL_SET_UPDATABLE.map((name) => `'${name}'`)
  const list = `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
  return [forbiddenError('spec', `updates to statefulset spec for fields other than ${list} are forbidden`)]
}
