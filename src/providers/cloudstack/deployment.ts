/** Turns a request for a machine into the parameters of deployVirtualMachine, or says why CloudStack would refuse it. */
import { isControlNode } from '../../api/node-facts.ts'
import { isProviderError, type Machine, type MachineRequest, ProviderError } from '../provider.ts'
import type { CloudStackClient, Params } from './client.ts'
import { ACCOUNT_ERROR, absentOn, PARAM_ERROR } from './errors.ts'
import { type Inventory, ownerOf } from './inventory.ts'
import { instanceGroup } from './machine.ts'
import { NETWORKS, OFFERINGS, type Offering, TEMPLATES, ZONES } from './responses.ts'

const GIB = 2 ** 30

/** The error for a deployment that CloudStack would refuse. It names the problem and how to fix it. */
export class Impossible extends ProviderError {
  readonly problem: string
  readonly fix: string

  constructor(problem: string, fix: string) {
    super('Refused', `${problem}: ${fix}`)
    this.problem = problem
    this.fix = fix
  }
}

export function requireNewMachines({ settings: { newMachines } }: CloudStackClient) {
  if (newMachines !== undefined) return newMachines
  throw new ProviderError('Refused', 'set provider.cloudstack.newMachines to create and destroy VMs')
}

interface Zone {
  readonly id: string
  readonly name: string
  readonly networktype?: string
}

/** Computes the parameters for deploying VMs during one provider call. Lookups are cached, so similar VMs cause no further requests. */
export class Deployments {
  readonly #cloud: CloudStackClient
  readonly #inventory: Inventory
  #userData: Promise<string> | undefined

  constructor(cloud: CloudStackClient, inventory: Inventory) {
    this.#cloud = cloud
    this.#inventory = inventory
  }

  /**
   * Returns the parameters of deployVirtualMachine. `wantedDiskGB` is the disk size that the node group asks for, not
   * an inherited one.
   * @throws Impossible if the zone, offering, template, disk size, network or user data is missing or unusable
   */
  async params(request: MachineRequest, wantedDiskGB?: number): Promise<Params> {
    const { cluster, instances } = this.#inventory
    const { templateId, keyPair } = requireNewMachines(this.#cloud)
    // Settings that the request omits are copied from the most similar existing VM: one of the same type, and preferably the same group.
    const distance = ({ type, group }: Machine): number =>
      Number(type !== request.type) * 2 + Number(group !== request.group)
    const others = instances.map(({ machine }) => machine).sort((a, b) => distance(a) - distance(b))
    const peer = others.find(({ type }) => type === request.type)
    const settings = { ...peer?.settings, ...request.settings }
    const { offering: offeringId, image = templateId, rootDiskSizeGB, affinityGroups = [] } = settings
    if (offeringId === undefined || image === undefined)
      throw new Impossible(`group ${request.group} has no VM to copy from`, 'give it the settings offering and image')
    const zone = await this.#zone(request.zone)
    const offering = await this.#offering(offeringId, zone)
    const template = await this.#template(image, zone)
    requireRoom(offering, template, wantedDiskGB)
    const twin = others.find((one) => one.settings.offering === offeringId)
    return {
      ...ownerOf(this.#cloud, cluster),
      name: request.name,
      displayname: request.name,
      group: instanceGroup(cluster, request),
      zoneid: zone.id,
      serviceofferingid: offering.id,
      ...customSize(offering, { ...twin?.providerData, ...request.providerData }),
      templateid: image,
      rootdisksize: rootDiskSize(offering, template.size, rootDiskSizeGB),
      affinitygroupids: [...affinityGroups, ...(peer?.dedicationGroups ?? [])].join() || undefined,
      networkids: await this.#networks(zone, [request, ...others.filter((one) => one.zone === zone.name)]),
      keypair: keyPair,
      userdata: await this.#renderUserData(request),
    }
  }

  async #zone(name: string | undefined): Promise<Zone> {
    const { zoneid } = this.#inventory.cluster
    const zone = (await this.#cloud.listOnce(ZONES)).find((one) =>
      name === undefined ? one.id === zoneid : one.name === name,
    )
    if (zone !== undefined) return zone
    throw new Impossible(`CloudStack has no zone ${name ?? zoneid}`, 'check that it is enabled for the account')
  }

  async #offering(id: string, zone: Zone): Promise<Offering> {
    const offering = (await this.#cloud.listOnce(OFFERINGS, { zoneid: zone.id })).find((one) => one.id === id)
    if (offering !== undefined) return offering
    const problem = `no VM can be deployed with service offering ${id} in zone ${zone.name}, as it is inactive or not offered there`
    throw new Impossible(problem, 'choose another with `kobe cluster set --offering`')
  }

  /**
   * Finds a template that the account may use. Each `templatefilter` lists different templates, and only an
   * administrator may use `all`.
   */
  async #template(id: string, zone: Zone): Promise<{ readonly name: string; readonly size?: number }> {
    for (const templatefilter of ['executable', 'sharedexecutable', 'all']) {
      const params = { ...this.#cloud.scope, templatefilter, id, zoneid: zone.id }
      const [template] =
        (await this.#cloud.listOnce(TEMPLATES, params).catch(absentOn(PARAM_ERROR, ACCOUNT_ERROR))) ?? []
      if (template !== undefined) return template
    }
    throw new Impossible(`zone ${zone.name} has no template ${id}`, 'copy it there, or choose another with --image')
  }

  /** Returns the IDs of the new VM's networks. They must be named, because the account's default network need not be the cluster's. */
  async #networks(zone: Zone, models: readonly Pick<Machine, 'providerData'>[]): Promise<string | undefined> {
    if (zone.networktype === 'Basic') return undefined
    const { networkIds } = requireNewMachines(this.#cloud)
    const { zoneid, networkid } = this.#inventory.cluster
    const listed = networkIds === undefined ? [] : await this.#cloud.listOnce(NETWORKS, this.#cloud.scope)
    const isInZone = (id: string): boolean => (listed.find((one) => one.id === id)?.zoneid ?? zone.id) === zone.id
    const networks =
      networkIds?.filter(isInZone).join() ??
      models.map(({ providerData }) => providerData?.['networks']).find(Boolean) ??
      (zone.id === zoneid ? networkid : undefined)
    if (networks) return networks
    throw new Impossible(
      `no network is known for a VM in zone ${zone.name}`,
      'add one to provider.cloudstack.newMachines.networkIds',
    )
  }

  async #renderUserData({ type, group, kubernetesVersion }: MachineRequest): Promise<string> {
    const cloud = this.#cloud
    const fix = 'correct the Secret of provider.cloudstack.newMachines.userDataSecretRef'
    this.#userData ??= cloud
      .secretKeys(requireNewMachines(cloud).userDataSecretRef.name)
      .then((key) => key('user-data'))
    const template = await this.#userData.catch((error: unknown) => {
      throw isProviderError(error, 'Refused') ? new Impossible(error.message, fix) : error
    })
    const control = cloud.target.api?.nodes.list().find(isControlNode)
    const values = { type, group, version: kubernetesVersion ?? control?.status?.nodeInfo?.kubeletVersion }
    const text = template.replace(/\{\{kobe\.(type|group|version)\}\}/g, (placeholder, field: keyof typeof values) => {
      const value = values[field] ?? ''
      // Allow only harmless characters, because user data runs as a script, and a kubelet can report any text as its version.
      if (/^[\w.+-]+$/.test(value)) return value
      throw new Impossible(`there is no usable value for ${placeholder} in the user data`, fix)
    })
    return Buffer.from(text).toString('base64')
  }
}

/** Returns the CPU and memory parameters for a custom offering. CloudStack requires exactly those that the offering does not fix. */
function customSize(offering: Offering, inherited: Readonly<Record<string, string>>): Params {
  if (!offering.iscustomized) return {}
  const fixed = { cpuNumber: offering.cpunumber, cpuSpeed: offering.cpuspeed, memory: offering.memory }
  const open = Object.entries(fixed).flatMap(([key, value]) => (value ? [] : key))
  if (open.some((key) => inherited[key] === undefined))
    throw new Impossible(
      `${offering.name} is a custom offering, and no VM has it`,
      'choose one with fixed CPU and memory',
    )
  return Object.fromEntries(open.map((key) => [`details[0].${key}`, inherited[key]]))
}

/**
 * Throws if the offering fixes a root disk size that is too small for the template or for `wantedGB`. CloudStack uses
 * such a fixed size in place of the requested one.
 */
function requireRoom({ name, rootdisksize }: Offering, template: { name: string; size?: number }, wantedGB = 0): void {
  if (!rootdisksize) return
  const fixes = `service offering ${name} fixes the root disk at ${rootdisksize} GB`
  if (rootdisksize * GIB < (template.size ?? 0))
    throw new Impossible(`${fixes}, which is too small for template ${template.name}`, 'choose another offering')
  if (rootdisksize < wantedGB)
    throw new Impossible(`${fixes}, not ${wantedGB} GB`, 'lower rootDiskSizeGB, or choose another offering')
}

/**
 * Returns the `rootdisksize` parameter, or undefined to omit it. CloudStack refuses a size below the template's, which
 * may be a fraction of a GB, and requires a size for a disk offering of custom size.
 */
function rootDiskSize({ rootdisksize, diskofferingid }: Offering, templateBytes = 0, sizeGB = 0): number | undefined {
  if (rootdisksize) return undefined
  if (sizeGB * GIB > templateBytes) return sizeGB
  return diskofferingid === undefined ? undefined : Math.ceil(templateBytes / GIB) || undefined
}
