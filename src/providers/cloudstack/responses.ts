/**
 * Defines schemas for the fields of CloudStack's responses that Kobe reads. Lists default to empty, because CloudStack
 * omits empty lists.
 */
import { type Static, type TProperties, type TSchema, Type } from '@sinclair/typebox'
import { ProviderError } from '../provider.ts'
import { responseParser } from '../response-parser.ts'

const Text = Type.String()
const text = Type.Optional(Text)
const number = Type.Optional(Type.Number())
const flag = Type.Optional(Type.Boolean())
const listOf = <P extends TProperties>(fields: P) => Type.Array(Type.Object(fields), { default: [] })
const Named = { id: Text, name: Text }
const Job = { jobid: text, jobstatus: number }

/** Returns the error for a response that cannot be parsed. It is Transient, not Refused, because the request may have taken effect. */
export const invalidResponse = (problem: string): ProviderError =>
  new ProviderError('Transient', `invalid response from CloudStack: ${problem}`)

const parser = <S extends TSchema>(schema: S) => responseParser(schema, invalidResponse)

export interface Listing<T> {
  readonly command: string
  /** The key of the items in the response. */
  readonly key: string
  readonly parse: (items: unknown) => T[]
}

const listing = <S extends TSchema>(command: string, key: string, item: S): Listing<Static<S>> => ({
  command,
  key,
  parse: parser(Type.Array(item)),
})

const ClusterSchema = Type.Object({
  ...Named,
  state: Text,
  // CloudStack before 4.19 does not report the type, because all of its clusters are CloudManaged.
  clustertype: Type.String({ default: 'CloudManaged' }),
  zoneid: text,
  networkid: text,
  account: text,
  domainid: text,
  serviceofferingid: text,
  virtualmachines: listOf({ id: Text, state: text, isetcdnode: flag }),
})
export type KubernetesCluster = Static<typeof ClusterSchema>
export const CLUSTERS = listing('listKubernetesClusters', 'kubernetescluster', ClusterSchema)

const VmSchema = Type.Object({
  ...Named,
  ...Job,
  state: Text,
  created: text,
  displayname: text,
  group: text,
  zoneid: text,
  zonename: text,
  serviceofferingid: Text,
  templateid: text,
  cpunumber: number,
  cpuspeed: number,
  memory: number,
  affinitygroup: listOf({ id: Text }),
  nic: listOf({ ipaddress: text, isdefault: flag, networkid: text }),
  tags: listOf({ key: Text, value: text }),
})
export type Vm = Static<typeof VmSchema>
export const VMS = listing('listVirtualMachines', 'virtualmachine', VmSchema)

const VolumeSchema = Type.Object({
  id: Text,
  ...Job,
  virtualmachineid: text,
  size: number,
  diskofferingid: text,
  // CloudStack sets this instead of `diskofferingid` if the volume has the disk offering that is built into a service offering.
  serviceofferingid: text,
})
export type Volume = Static<typeof VolumeSchema>
export const VOLUMES = listing('listVolumes', 'volume', VolumeSchema)

const OfferingSchema = Type.Object({
  ...Named,
  cpunumber: number,
  cpuspeed: number,
  memory: number,
  state: Type.String({ default: 'Active' }),
  iscustomized: flag,
  rootdisksize: number,
  storagetype: text,
  storagetags: text,
  encryptroot: flag,
  diskofferingid: text,
  diskofferingstrictness: flag,
})
export type Offering = Static<typeof OfferingSchema>
export const OFFERINGS = listing('listServiceOfferings', 'serviceoffering', OfferingSchema)

export const DISK_OFFERINGS = listing(
  'listDiskOfferings',
  'diskoffering',
  Type.Object({ ...Named, disksizestrictness: flag }),
)
export const AFFINITY_GROUPS = listing('listAffinityGroups', 'affinitygroup', Type.Object({ ...Named, type: Text }))
export const TEMPLATES = listing('listTemplates', 'template', Type.Object({ ...Named, size: number }))
export const ZONES = listing('listZones', 'zone', Type.Object({ ...Named, networktype: text }))
export const NETWORKS = listing('listNetworks', 'network', Type.Object({ id: Text, zoneid: text }))
export const CONFIGURATIONS = listing('listConfigurations', 'configuration', Type.Object({ value: text }))
export const ASYNC_JOBS = listing(
  'listAsyncJobs',
  'asyncjobs',
  Type.Object({ ...Job, created: text, jobinstanceid: text }),
)
export const FORWARDING_RULES = listing(
  'listPortForwardingRules',
  'portforwardingrule',
  Type.Object({ virtualmachineid: text, protocol: Text, ipaddress: Text, privateport: Text, publicport: Text }),
)

export const parseSubmitted = parser(Type.Object({ jobid: Text, id: text }))
export const parseCapabilities = parser(Type.Object({ capability: Type.Object({ allowuserexpungerecovervm: flag }) }))
export const parseJob = parser(Type.Object({ jobstatus: Type.Number(), cmd: text, jobresultcode: number }))

export const isDedication = ({ type }: { readonly type: string }): boolean => /^explicit.?dedicat/i.test(type)
