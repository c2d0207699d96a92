/** Computes an object's charge: the amounts that it counts against the quotas of its namespace `[k8s quota evaluators]`. */
import { UNIT } from '../../../../base/quantity.ts'
import { at, listAt, numberAt, textAt } from '../../builtin/fields.ts'
import type { StoredObject } from '../../registry/resource-definition.ts'
import { own } from '../../schema/json.ts'
import { maxOf, type ResourceList, resourcesAt, sumOf, wholeQuantity } from '../resource-list.ts'
import { type Charge, isPodResource, podCharge } from './pod-charge.ts'

const ONE = wholeQuantity(1)
const CLAIMS = 'persistentvolumeclaims'
const DEVICE_CLAIMS = 'resourceclaims.resource.k8s.io'
const BY_STORAGE_CLASS = '.storageclass.storage.k8s.io/'
const BY_DEVICE_CLASS = '.deviceclass.resource.k8s.io/devices'
/** The number of devices charged for a request with `allocationMode: All`. It is the most that one ResourceClaim can be allocated. */
const ALL_DEVICES = 32

const CHARGES: Readonly<Record<string, (object: StoredObject) => Charge>> = {
  pods: podCharge,
  services: serviceCharge,
  [CLAIMS]: claimCharge,
  [DEVICE_CLAIMS]: deviceCharge,
}

/** The resources whose object count a quota may also name without the prefix `count/`. */
const SHORT_COUNTS = ['configmaps', 'replicationcontrollers', 'resourcequotas', 'secrets']

/** Returns the stored resource whose objects count against the quota key `name`, such as `pods` for `requests.cpu`. */
export function sourceOf(name: string): string | undefined {
  if (name.startsWith('count/')) return name.slice('count/'.length)
  if (SHORT_COUNTS.includes(name)) return name
  if (/^services(\.nodeports|\.loadbalancers)?$/.test(name)) return 'services'
  if ([CLAIMS, 'requests.storage'].includes(name.split(BY_STORAGE_CLASS).at(-1) ?? '')) return CLAIMS
  if (name.endsWith(BY_DEVICE_CLASS)) return DEVICE_CLAIMS
  return isPodResource(name) ? 'pods' : undefined
}

/** Reports whether quotas limit only the number of the resource's objects, so that every object is charged the same. */
export function isOnlyCounted(resource: string): boolean {
  return !Object.hasOwn(CHARGES, resource)
}

export function chargeOf(resource: string, object: StoredObject): Charge {
  const charge = own(CHARGES, resource)?.(object) ?? { amounts: new Map([[resource, ONE]]) }
  charge.amounts.set(`count/${resource}`, ONE)
  return charge
}

function serviceCharge(service: StoredObject): Charge {
  const type = textAt(service, 'spec.type')
  const ports = type === 'NodePort' || type === 'LoadBalancer' ? listAt(service, 'spec.ports') : []
  const allocates = at(service, 'spec.allocateLoadBalancerNodePorts') !== false
  const nodePorts = ports.filter((port) => allocates || numberAt(port, 'nodePort') !== 0)
  return {
    amounts: new Map([
      ['services', ONE],
      ['services.nodeports', wholeQuantity(nodePorts.length)],
      ['services.loadbalancers', wholeQuantity(type === 'LoadBalancer' ? 1 : 0)],
    ]),
  }
}

const ATTRIBUTES_CLASSES = [
  'spec.volumeAttributesClassName',
  'status.currentVolumeAttributesClassName',
  'status.modifyVolumeStatus.targetVolumeAttributesClassName',
]

function claimCharge(claim: StoredObject): Charge {
  const sizes = [resourcesAt(claim, 'spec.resources.requests'), resourcesAt(claim, 'status.allocatedResources')]
  const size = maxOf(sizes).get('storage') ?? wholeQuantity(0)
  const wholeBytes = { ...size, amount: ((size.amount + UNIT - 1n) / UNIT) * UNIT }
  const storageClass =
    claim.metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? textAt(claim, 'spec.storageClassName')
  const amounts: ResourceList = new Map()
  for (const prefix of storageClass === '' ? [''] : ['', `${storageClass}${BY_STORAGE_CLASS}`]) {
    amounts.set(`${prefix}${CLAIMS}`, ONE).set(`${prefix}requests.storage`, wholeBytes)
  }
  const classes = new Set(ATTRIBUTES_CLASSES.map((path) => textAt(claim, path)).filter(Boolean))
  return { amounts, scopes: { VolumeAttributesClass: [...classes] } }
}

/**
 * Returns the devices that a ResourceClaim counts against quotas. Any alternative in a request's `firstAvailable` may
 * be chosen, so each device class is charged the largest count among the alternatives.
 */
function deviceCharge(claim: StoredObject): Charge {
  const devicesOf = (part: unknown): ResourceList => {
    const count = textAt(part, 'allocationMode') === 'All' ? ALL_DEVICES : Math.max(0, numberAt(part, 'count'))
    return new Map([[`${textAt(part, 'deviceClassName')}${BY_DEVICE_CLASS}`, wholeQuantity(count)]])
  }
  const requests = listAt(claim, 'spec.devices.requests').map((request) =>
    maxOf([at(request, 'exactly'), ...listAt(request, 'firstAvailable')].map(devicesOf)),
  )
  return { amounts: sumOf(requests) }
}
