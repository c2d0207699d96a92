/** Validates a pod's resource claims, the resource names in its containers, and its pod-level `resources`. */

import { quantityText } from '../../../../../base/quantity.ts'
import { podResources } from '../../../admission/resource-list.ts'
import { except } from '../../fields.ts'
import { type Field, uniqueBy } from '../../validation/field.ts'
import { validateResources } from '../../validation/resources.ts'
import { dnsLabel, subdomain } from '../../validation/syntax.ts'
import { containersIn } from './security.ts'

export function validatePodResources(spec: Field): void {
  const claims = spec.items('resourceClaims')
  claims.forEach(validateClaim)
  uniqueBy(claims, 'name')
  const declared = new Set(claims.map((claim) => claim.get('name').text))
  for (const container of containersIn(spec)) {
    validateClaimUses(container.items('resources.claims'), declared)
    validateNames(container.get('resources'))
  }
  if (spec.get('resources').isSet) validatePodLevel(spec)
}

function validateClaim(claim: Field): void {
  claim.get('name').required()?.is(dnsLabel)
  const sources = claim.present('resourceClaimName', 'resourceClaimTemplateName')
  for (const source of sources) source.is(subdomain)
  const shown = claim.asStruct('Name', 'ResourceClaimName', 'ResourceClaimTemplateName')
  if (sources.length === 0) shown.invalid('must specify one of: `resourceClaimName`, `resourceClaimTemplateName`')
  if (sources.length > 1)
    shown.invalid('at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified')
}

/**
 * Checks that a container's `resources.claims` name claims of the pod, without duplicates. A container may list a whole
 * claim or single requests of that claim, but not both.
 */
function validateClaimUses(uses: readonly Field[], declared: ReadonlySet<string>): void {
  const keys = new Set<string>()
  const names = new Set<string>()
  for (const use of uses) {
    const name = use.get('name').text
    const request = use.get('request').text
    const [key, rivals] = request === '' ? [name, names] : [`${name}/${request}`, keys]
    const repeated = [name, key].find((one) => rivals.has(one))
    if (repeated !== undefined) use.with(repeated).duplicate()
    keys.add(key)
    names.add(name)
    if (!declared.has(name)) use.with(name).required()?.notFound(notDeclared(declared))
  }
}

const notDeclared = (declared: ReadonlySet<string>): string =>
  `must be one of the names in pod.spec.resourceClaims${declared.size === 0 ? ' which is empty' : `: ${[...declared].slice(0, 100).sort().join(', ')}`}`

function validateNames(resources: Field): void {
  const sides = resources.present('limits', 'requests')
  const names = sides.flatMap((side) => side.keys())
  if (names.some((name) => name.startsWith('hugepages-')) && !names.includes('cpu') && !names.includes('memory'))
    resources.refuse('HugePages require cpu or memory')
  for (const side of sides)
    for (const name of side.keys().filter((key) => /^requests\..*\//.test(key) && !key.includes('kubernetes.io/')))
      side.entry(name).with(name).invalid("doesn't follow extended resource name standard")
}

function validatePodLevel(spec: Field): void {
  const resources = spec.get('resources')
  if (spec.get('os.name').text === 'windows') {
    resources.refuse('may not be set for a windows pod')
    return
  }
  resources.get('claims').forbidden('claims may not be set for Resources at pod-level')
  validateResources(resources)
  for (const side of resources.present('limits', 'requests'))
    for (const name of side.keys().filter((key) => !key.startsWith('hugepages-')))
      side.entry(name).with(name).oneOf('cpu', 'hugepages-', 'memory')
  validateTotals(spec, resources)
}

function validateTotals(spec: Field, resources: Field): void {
  for (const [name, total] of podResources({ spec: except(spec.value, 'resources') }, 'requests')) {
    const request = resources.get('requests').entry(name)
    if (request.amount < total.amount)
      request.invalid(`must be greater than or equal to aggregate container requests of ${quantityText(total)}`)
  }
  for (const [index, container] of spec.items('containers').entries()) {
    const limits = container.get('resources.limits')
    for (const name of limits.keys()) {
      const own = limits.entry(name)
      const most = resources.get('limits').entry(name)
      const place = resources.get('containers').entry(String(index)).entry(name).get('limits')
      if (own.amount > most.amount)
        place.with(own.value).invalid(`must be less than or equal to pod limits of ${most.text}`)
    }
  }
}
