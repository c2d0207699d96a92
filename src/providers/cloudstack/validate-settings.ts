/** Finds what CloudStack would refuse, before any node is drained. */
import { type MachineSettings, type MachineType, ProviderError, type SettingsProblem } from '../provider.ts'
import type { CloudStackClient } from './client.ts'
import { absentOn, INTERNAL_ERROR, PARAM_ERROR } from './errors.ts'
import { type Instance, type Inventory, isCloudManaged, rivalOperation } from './inventory.ts'
import { AFFINITY_GROUPS, DISK_OFFERINGS, isDedication, OFFERINGS, type Offering, TEMPLATES } from './responses.ts'

interface Subject extends Inventory {
  readonly cloud: CloudStackClient
  readonly wanted: MachineSettings
  readonly offerings: readonly Offering[]
}

type Problem = Omit<SettingsProblem, 'field'> | undefined

const invalid = (message: string): Problem => ({ message, onlyForExisting: false })
const unchangeable = (message: string): Problem => ({ message, onlyForExisting: true })

const CHECKS = [
  ['offering', offeringProblem],
  ['rootDiskSizeGB', diskProblem],
  ['affinityGroups', affinityProblem],
  ['image', templateProblem],
] as const

export async function validateSettings(
  cloud: CloudStackClient,
  { cluster, instances }: Inventory,
  type: MachineType,
  wanted: MachineSettings,
): Promise<SettingsProblem[]> {
  const rival = rivalOperation(cluster)
  if (rival !== undefined) throw new ProviderError('Conflict', rival)
  const ofType = instances.filter(({ machine }) => machine.type === type)
  const subject = { cloud, cluster, wanted, instances: ofType, offerings: await cloud.list(OFFERINGS) }
  const problems: SettingsProblem[] = []
  for (const [field, check] of CHECKS) {
    const problem = wanted[field] === undefined ? undefined : await check(subject)
    if (problem !== undefined) problems.push({ field, ...problem })
  }
  return problems
}

/** Settings are IDs: names are not unique, and renaming an offering would make every node out of date. */
function unknownId(kind: string, given: string, known: readonly { id: string; name: string }[]): Problem {
  const meant = known.find(({ id, name }) => name === given || id === given.toLowerCase())
  return invalid(`there is no ${kind} with the ID ${given}${meant ? `; the ID of ${meant.name} is ${meant.id}` : ''}`)
}

const diskOf = ({ machine }: Instance): number => machine.settings.rootDiskSizeGB ?? 0

function offeringProblem({ wanted: { offering: id = '' }, offerings, instances, cluster }: Subject): Problem {
  // A retired offering is no longer listed, but VMs may stay on it.
  if (instances.length > 0 && instances.every(({ vm }) => vm.serviceofferingid === id)) return undefined
  const offering = offerings.find((one) => one.id === id)
  if (offering === undefined) return unknownId('service offering', id, offerings)
  const { name, iscustomized, cpunumber = 0, memory = 0, rootdisksize } = offering
  if (iscustomized) return invalid(`${name} is a custom offering: choose one with fixed CPU and memory`)
  if (isCloudManaged(cluster) && (cpunumber < 2 || memory < 2048))
    return invalid(`${name} is too small: a CloudManaged node needs 2 CPUs and 2048 MB`)
  const larger = instances.find((instance) => diskOf(instance) > (rootdisksize || Infinity))
  return larger && unchangeable(`${name} would shrink the root disk of ${larger.vm.name} to ${rootdisksize} GB`)
}

async function diskProblem({ cloud, wanted, offerings, instances }: Subject): Promise<Problem> {
  const { rootDiskSizeGB: size = 0 } = wanted
  const unknown = instances.find((instance) => diskOf(instance) === 0)
  if (unknown) return unchangeable(`CloudStack lists no root volume for ${unknown.vm.name}`)
  const inUse = new Set(instances.map(({ vm }) => wanted.offering ?? vm.serviceofferingid))
  const fixed = offerings.find(({ id, rootdisksize }) => inUse.has(id) && rootdisksize && rootdisksize !== size)
  if (fixed) return unchangeable(`service offering ${fixed.name} fixes the root disk at ${fixed.rootdisksize} GB`)
  const growing = instances.filter((instance) => diskOf(instance) < size)
  for (const id of new Set(growing.flatMap(({ volume }) => volume?.diskofferingid ?? []))) {
    const [offering] = (await cloud.list(DISK_OFFERINGS, { id }).catch(absentOn(PARAM_ERROR))) ?? []
    if (offering?.disksizestrictness) return unchangeable(`disk offering ${offering.name} has a strictly fixed size`)
  }
  // Larger disks may belong to another group of this type; the planner checks each group's own.
  const shrinksAll = instances.length > 0 && instances.every((instance) => diskOf(instance) > size)
  return shrinksAll ? unchangeable(`the root disks are larger than ${size} GB; disks never shrink`) : undefined
}

async function affinityProblem({ cloud, cluster, wanted: { affinityGroups = [] } }: Subject): Promise<Problem> {
  const groups = affinityGroups.length === 0 ? [] : await cloud.list(AFFINITY_GROUPS, cloud.scope)
  for (const id of affinityGroups) {
    const group = groups.find((one) => one.id === id)
    if (group === undefined) return unknownId('affinity group', id, groups)
    if (isDedication(group)) return invalid(`${group.name} is a dedication group, which is always kept: leave it out`)
  }
  if (!isCloudManaged(cluster)) return undefined
  // The release that added this command refuses updateVMAffinityGroup for the VMs of a CloudManaged cluster.
  const name = 'updateKubernetesClusterAffinityGroups'
  const found = await cloud.call('listApis', { name }).catch(absentOn(PARAM_ERROR, INTERNAL_ERROR))
  if (found?.['api'] === undefined) return undefined
  return unchangeable(`this CloudStack changes the affinity groups of a CloudManaged cluster only by its own ${name}`)
}

async function templateProblem({ cloud, instances, wanted: { image = '' } }: Subject): Promise<Problem> {
  if (instances.length > 0 && instances.every(({ vm }) => vm.templateid === image)) return undefined
  const templates = await cloud.list(TEMPLATES, { ...cloud.scope, templatefilter: 'executable' })
  return templates.some(({ id }) => id === image) ? undefined : unknownId('template', image, templates)
}
