/** Checks machine settings for known reasons why CloudStack would refuse them, so that those are reported before any node is drained. */
import type { MachineSettings, MachineType, SettingsProblem } from '../provider.ts'
import type { CloudStackClient } from './client.ts'
import { absentOn, INTERNAL_ERROR, PARAM_ERROR } from './errors.ts'
import { type Instance, type Inventory, isCloudManaged } from './inventory.ts'
import { AFFINITY_GROUPS, isDedication, OFFERINGS, type Offering, TEMPLATES } from './responses.ts'
import { requireNoRival } from './rival-operation.ts'
import { diskOf, storageChecks } from './storage-problems.ts'

interface Subject extends Inventory {
  readonly cloud: CloudStackClient
  readonly wanted: MachineSettings
  readonly offerings: readonly Offering[]
}

type Found = Omit<SettingsProblem, 'field'>
type Problem = Found | Found[] | undefined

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
  await requireNoRival(cloud, cluster, 'Conflict')
  const ofType = instances.filter(({ machine }) => machine.type === type)
  const offerings = await cloud.listOnce(OFFERINGS, { state: 'all' })
  const subject = { cloud, cluster, wanted, instances: ofType, offerings }
  const problems: SettingsProblem[] = []
  for (const [field, check] of CHECKS) {
    const found = wanted[field] === undefined ? [] : [(await check(subject)) ?? []].flat()
    problems.push(...found.map((problem) => ({ field, ...problem })))
  }
  return problems
}

/**
 * Returns the problem for an unknown ID, and suggests the ID if a name was given. Settings must be IDs, because names
 * are not unique, and renaming an offering would make every node outdated.
 */
function unknownId(kind: string, given: string, known: readonly { id: string; name: string }[]): Problem {
  const meant = known.find(({ id, name }) => name === given || id === given.toLowerCase())
  return invalid(`there is no ${kind} with the ID ${given}${meant ? `; the ID of ${meant.name} is ${meant.id}` : ''}`)
}

/**
 * Runs a check on each VM, and merges equal messages. Each problem lists its VMs, because the VMs of a type may be in
 * several node groups.
 */
async function ofEach(
  instances: readonly Instance[],
  check: (instance: Instance) => Promise<string | undefined>,
): Promise<Found[]> {
  const messages = await Promise.all(instances.map(check))
  return [...Map.groupBy(instances, (_, at) => messages[at])].flatMap(([message, own]) =>
    message === undefined ? [] : { message, onlyForExisting: true, machineIds: own.map(({ vm }) => vm.id) },
  )
}

async function offeringProblem({ cloud, wanted, offerings, instances, cluster }: Subject): Promise<Problem> {
  const { offering: id = '' } = wanted
  // An offering that all VMs already have is accepted, even if it is inactive or CloudStack does not list it any more.
  if (instances.length > 0 && instances.every(({ vm }) => vm.serviceofferingid === id)) return undefined
  const offering = offerings.find((one) => one.id === id)
  if (offering === undefined) return unknownId('service offering', id, offerings)
  const { name, state, iscustomized, cpunumber = 0, memory = 0 } = offering
  if (state !== 'Active') return invalid(`${name} is inactive: choose another offering`)
  if (iscustomized) return invalid(`${name} is a custom offering: choose one with fixed CPU and memory`)
  if (isCloudManaged(cluster) && (cpunumber < 2 || memory < 2048))
    return invalid(`${name} is too small: a CloudManaged node needs 2 CPUs and 2048 MB`)
  return await ofEach(instances, storageChecks(cloud, offerings, wanted).offering)
}

async function diskProblem({ cloud, wanted, offerings, instances }: Subject): Promise<Problem> {
  const { rootDiskSizeGB: size = 0 } = wanted
  // Refuse only if all disks are larger. A larger disk may belong to another node group of this type, and the planner
  // checks each group itself.
  if (instances.length > 0 && instances.every((instance) => diskOf(instance) > size))
    return unchangeable(`the root disks are larger than ${size} GB; disks never shrink`)
  return await ofEach(instances, storageChecks(cloud, offerings, wanted).rootDisk)
}

async function affinityProblem({ cloud, cluster, wanted: { affinityGroups = [] } }: Subject): Promise<Problem> {
  const groups = affinityGroups.length === 0 ? [] : await cloud.list(AFFINITY_GROUPS, cloud.scope)
  for (const id of affinityGroups) {
    const group = groups.find((one) => one.id === id)
    if (group === undefined) return unknownId('affinity group', id, groups)
    if (isDedication(group)) return invalid(`${group.name} is a dedication group, which is always kept: leave it out`)
  }
  if (!isCloudManaged(cluster)) return undefined
  // A CloudStack release that has this command refuses updateVMAffinityGroup for the VMs of a CloudManaged cluster.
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
