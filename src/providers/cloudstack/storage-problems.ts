/** Looks for known reasons why CloudStack would refuse to give an existing VM another offering or a larger root disk. */
import type { MachineSettings } from '../provider.ts'
import type { CloudStackClient } from './client.ts'
import { absentOn, NOT_ALLOWED, PARAM_ERROR } from './errors.ts'
import type { Instance } from './inventory.ts'
import { CONFIGURATIONS, DISK_OFFERINGS, type Offering } from './responses.ts'

/**
 * The CloudStack setting that lets a root volume follow its VM's new service offering. By default the volume keeps its
 * disk offering and size.
 */
const DISK_FOLLOWS = 'allow.diskoffering.change.during.scale.vm'

export const diskOf = ({ machine }: Instance): number => machine.settings.rootDiskSizeGB ?? 0

/**
 * Returns the checks for a VM's offering and root disk. `offerings` must include the inactive ones. Where possible, a
 * check's message names no VM, so that equal messages can be merged.
 */
export function storageChecks(cloud: CloudStackClient, offerings: readonly Offering[], wanted: MachineSettings) {
  const byId = (id: string | undefined) => offerings.find((one) => one.id === id)
  const nextOffering = ({ vm }: Instance) =>
    vm.serviceofferingid === wanted.offering ? undefined : byId(wanted.offering)

  /** Reports whether the VM's zone has the `DISK_FOLLOWS` setting on. Only an administrator can read it, so for others it counts as off. */
  async function diskFollows({ vm }: Instance): Promise<boolean> {
    const params = { name: DISK_FOLLOWS, zoneid: vm.zoneid }
    const [setting] = (await cloud.listOnce(CONFIGURATIONS, params).catch(absentOn(...NOT_ALLOWED))) ?? []
    return setting?.value === 'true'
  }

  async function presentLimit({ vm, volume }: Instance): Promise<string | undefined> {
    const id = volume?.diskofferingid
    const [disk] = (id && (await cloud.listOnce(DISK_OFFERINGS, { id }).catch(absentOn(PARAM_ERROR)))) || []
    if (disk !== undefined)
      return disk.disksizestrictness ? `disk offering ${disk.name} has a strictly fixed size` : undefined
    const offering = byId(volume?.serviceofferingid ?? vm.serviceofferingid)
    return offering?.rootdisksize ? fixes(offering) : undefined
  }

  return {
    async offering(instance: Instance): Promise<string | undefined> {
      const from = byId(instance.vm.serviceofferingid)
      const to = nextOffering(instance)
      if (to === undefined) return undefined
      const mismatch = from && storageMismatch(from, to)
      if (mismatch)
        return `CloudStack cannot change a VM from ${from.name} to ${to.name}, because ${mismatch}: replace the VMs instead`
      const shrinks = diskOf(instance) > (to.rootdisksize || Infinity) && (await diskFollows(instance))
      return shrinks
        ? `${to.name} would shrink a root disk of ${diskOf(instance)} GB to ${to.rootdisksize} GB`
        : undefined
    },
    async rootDisk(instance: Instance): Promise<string | undefined> {
      const { rootDiskSizeGB: size = 0 } = wanted
      if (diskOf(instance) === 0) return `CloudStack lists no root volume for ${instance.vm.name}`
      if (diskOf(instance) >= size) return undefined
      const next = nextOffering(instance)
      if (next !== undefined && (await diskFollows(instance))) return fixesOtherSize(next, size)
      const limit = await presentLimit(instance)
      const fix = `another service offering changes that only in a zone with ${DISK_FOLLOWS}. There, roll out the offering first; otherwise replace the VMs`
      return limit && `${limit}, and ${fix}`
    },
  }
}

const fixes = ({ name, rootdisksize }: Offering): string =>
  `service offering ${name} fixes the root disk at ${rootdisksize} GB`

const fixesOtherSize = (offering: Offering, sizeGB: number): string | undefined =>
  (offering.rootdisksize || sizeGB) === sizeGB ? undefined : fixes(offering)

const tagsOf = ({ storagetags = '' }: Offering): string[] =>
  storagetags
    .split(',')
    .map((tag) => tag.trim())
    .filter(Boolean)

function storageMismatch(from: Offering, to: Offering): string | undefined {
  if (from.storagetype !== to.storagetype) return 'only one of them uses local storage'
  if (!from.encryptroot !== !to.encryptroot) return 'only one of them encrypts the root disk'
  const missing = tagsOf(from).find((tag) => !tagsOf(to).includes(tag))
  if (missing !== undefined) return `the storage tag ${missing} would be lost`
  if (!from.diskofferingstrictness !== !to.diskofferingstrictness) return 'only one of them has a strict disk offering'
  // A service offering that names no disk offering has a built-in one, which it shares with no other offering.
  const isSameDisk = from.diskofferingid !== undefined && from.diskofferingid === to.diskofferingid
  return from.diskofferingstrictness && !isSameDisk ? 'their strict disk offerings differ' : undefined
}
