/** What the test CloudStack accepts when a VM is deployed or scaled. Each rule names the method of the real server that has it. */
import { ApiFailure, type Cloud, OFFERINGS, type TestOffering, type TestVm } from './cloud.ts'

export type Params = Readonly<Record<string, string>>

export function refuse(text: string): never {
  throw new ApiFailure(431, text)
}

export const byId = <T extends { id: string }>(items: Iterable<T>, id: string | undefined): T =>
  [...items].find((item) => item.id === id) ?? refuse(`invalid value ${id}: the entity does not exist`)

export const ZONES = [
  ...['z1', 'z2'].map((name) => ({ id: `id-${name}`, name, networktype: 'Advanced' })),
  { id: 'id-basic', name: 'basic', networktype: 'Basic' },
]
export const NETWORKS = [
  ...['net', 'storage'].map((id) => ({ id, name: id, zoneid: 'id-z1' })),
  { id: 'net-z2', name: 'net-z2', zoneid: 'id-z2' },
]
export const TEMPLATES = Object.entries({ v1: 8, v2: 8, v3: 8, big: 30, fraction: 3.5, shared: 8 }).map(
  ([id, gib]) => ({
    id,
    name: `node-${id}`,
    size: gib * 2 ** 30,
  }),
)

function activeOffering(id: string | undefined): TestOffering {
  const offering = byId(OFFERINGS, id)
  return offering.state === 'Active' ? offering : refuse('the service offering is inactive')
}

/** UserVmManagerImpl.validateCustomParameters: exactly the values that the offering leaves open must be given. */
function customSize(offering: TestOffering, params: Params): Pick<TestVm, 'size'> {
  if (!offering.iscustomized) return {}
  const value = (detail: string, fixed: number | undefined): number => {
    const given = params[`details[0].${detail}`]
    if ((given === undefined) === (fixed === undefined)) refuse(`invalid ${detail} for this custom offering`)
    return Number(given ?? fixed)
  }
  const { cpunumber, cpuspeed, memory } = offering
  return {
    size: {
      cpunumber: value('cpuNumber', cpunumber),
      cpuspeed: value('cpuSpeed', cpuspeed),
      memory: value('memory', memory),
    },
  }
}

/** Without a network, the VM gets the account's default one (UserVmManagerImpl.getDefaultNetwork). */
function networksIn(zone: (typeof ZONES)[number], { networkids }: Params): string[] {
  if (networkids === undefined) return [`default-${zone.name}`]
  if (zone.networktype === 'Basic') refuse('a basic zone takes no network IDs')
  return networkids
    .split(',')
    .map((id) => (byId(NETWORKS, id).zoneid === zone.id ? id : refuse(`network ${id} is in another zone`)))
}

export function deployedFields(params: Params): Partial<TestVm> {
  const zone = byId(ZONES, params['zoneid'])
  const offering = activeOffering(params['serviceofferingid'])
  const template = byId(TEMPLATES, params['templateid'])
  // UserVmManagerImpl.configureCustomRootDiskSize and validateRootDiskResize
  if (offering.diskofferingid && !params['rootdisksize']) refuse('this disk offering needs a size')
  const diskGB = offering.rootdisksize ?? Number(params['rootdisksize'] ?? template.size / 2 ** 30)
  if (diskGB * 2 ** 30 < template.size) refuse('the root disk size is smaller than the template')
  return {
    zone: zone.name,
    offering: offering.id,
    template: template.id,
    diskGB,
    diskOfferingOf: offering.id,
    networks: networksIn(zone, params),
    ...customSize(offering, params),
  }
}

export function scale(cloud: Cloud, vm: TestVm, offeringId: string | undefined): void {
  const [from, to] = [byId(OFFERINGS, vm.offering), activeOffering(offeringId)]
  if (to.iscustomized || to === from) refuse('cannot change to this offering')
  // UserVmManagerImpl.validateDiskOfferingChecks. Each offering here has a disk offering of its own.
  if (from.diskofferingstrictness || to.diskofferingstrictness) refuse('the disk offering is strict')
  if (from.encryptroot !== to.encryptroot) refuse('the encryption differs')
  // VirtualMachineManagerImpl.checkIfCanUpgrade
  if (from.storagetype !== to.storagetype) refuse('the storage type differs')
  if (from.storagetags?.split(',').some((tag) => !to.storagetags?.split(',').includes(tag)))
    refuse('a storage tag is missing')
  // UserVmManagerImpl.changeDiskOfferingForRootVolume
  if (cloud.changesDiskOffering) {
    const { rootdisksize = vm.diskGB } = to
    if (rootdisksize < vm.diskGB) refuse('shrinking needs shrinkok')
    Object.assign(vm, { diskGB: rootdisksize, diskOfferingOf: to.id })
  }
  vm.offering = to.id
}

/** VolumeApiServiceImpl.isNotPossibleToResize looks at the offering of the volume, not at that of the VM. */
export const hasFixedDisk = ({ diskOfferingOf, diskOffering }: TestVm): boolean =>
  diskOfferingOf === undefined ? diskOffering === 'strict' : byId(OFFERINGS, diskOfferingOf).rootdisksize !== undefined
