/**
 * Warns about objects in a pool's manifests that a member which is restored from a snapshot would lack, in whole or in
 * part. The functions are pure.
 */
import type { DraftObject, ResourceType } from '../../../api/resource.ts'
import { OWN_OBJECTS } from './guest.ts'
import { EXCLUDED_LABELS, excludedResources, type Flavour, HELPER_LABELS } from './requests.ts'

const REMEDY = "Apply it in the pool's last bootstrap, and set its everyMember"

export function lossOf(type: ResourceType, object: DraftObject, flavour: Flavour): string | undefined {
  if (isLeftOut(type, object, flavour))
    return `snapshots leave this object out, so restored members do not get it. ${REMEDY}`
  const { clusterIP } = (object as { spec?: { clusterIP?: string } }).spec ?? {}
  if (type.plural === 'services' && type.group === '' && clusterIP && clusterIP !== 'None')
    return `restored members give this Service another address than ${clusterIP}. ${REMEDY}`
  return undefined
}

function isLeftOut({ plural, group }: ResourceType, { metadata }: DraftObject, flavour: Flavour): boolean {
  const { name, namespace, labels = {} } = metadata
  const resource = group === '' ? plural : `${plural}.${group}`
  // Secrets and namespaces are not lost, because Kobe copies the declared Secrets and all namespaces itself.
  if (resource === 'secrets' || resource === 'namespaces') return false
  return (
    excludedResources(flavour).some((entry) => entry === resource || entry === `*.${group}`) ||
    EXCLUDED_LABELS.some((key) => key in labels) ||
    labels['component'] === HELPER_LABELS.component ||
    OWN_OBJECTS.some(([own, ref]) => own.plural === resource && ref.name === name && ref.namespace === namespace)
  )
}
