/** The state of the test CloudStack, its job queue and its fault switches. Offerings and groups have readable IDs. */
import { randomUUID } from 'node:crypto'

export class ApiFailure extends Error {
  readonly body: { errorcode: number; cserrorcode: number; errortext: string; uuidList: [] }

  constructor(errorcode: number, errortext: string, cserrorcode = errorcode === 431 ? 4350 : 9999) {
    super(errortext)
    this.body = { errorcode, cserrorcode, errortext, uuidList: [] }
  }
}

export interface TestVm {
  id: string
  name: string
  state: string
  account: string
  created: string
  zone: string
  offering: string
  template: string
  diskGB: number
  diskOffering: string
  /** Set if the root volume has the disk offering that is built into this service offering, instead of `diskOffering`. */
  diskOfferingOf?: string
  /** Only on a custom offering. */
  size?: { cpunumber: number; cpuspeed: number; memory: number }
  /** The first is that of the default NIC. */
  networks: string[]
  affinityGroups: string[]
  address: string
  tags: { key: string; value: string }[]
  isEtcd?: boolean
  group?: string | undefined
  displayName?: string | undefined
  userData?: string
  /** The public port on 127.0.0.1 that is forwarded to its port 22. */
  sshPort?: number
}

export interface TestCluster {
  id: string
  name: string
  clustertype: 'CloudManaged' | 'ExternalManaged'
  state: string
  projectid?: string
  /** Optional for an ExternalManaged cluster. */
  networkid: string | undefined
  /** The VMs that are linked to it, which CloudStack counts as its size. An expunged VM stays linked. */
  vms: TestVm[]
}

interface TestJob {
  readonly jobid: string
  readonly cmd: string
  readonly created: string
  readonly jobinstanceid: string
  jobstatus: number
  jobresultcode: number
  jobresult?: unknown
}

export interface TestOffering {
  readonly id: string
  readonly name: string
  readonly state: 'Active' | 'Inactive'
  readonly cpunumber?: number
  readonly cpuspeed?: number
  readonly memory?: number
  readonly iscustomized?: boolean
  readonly rootdisksize?: number
  readonly storagetype: 'shared' | 'local'
  readonly storagetags?: string
  readonly encryptroot?: boolean
  readonly diskofferingstrictness?: boolean
  /** A disk offering of custom size. */
  readonly diskofferingid?: string
}

const named = (id: string) => ({ id, name: `${id} instance`, state: 'Active', storagetype: 'shared' }) as const
const offering = (id: string, cpunumber: number, more: Partial<TestOffering> = {}): TestOffering => ({
  ...named(id),
  cpunumber,
  cpuspeed: 1000,
  memory: cpunumber * 1024,
  ...more,
})
export const OFFERINGS: readonly TestOffering[] = [
  offering('tiny', 1),
  offering('small', 2),
  offering('medium', 3),
  offering('large', 4),
  { ...named('custom'), iscustomized: true },
  { ...named('constrained'), iscustomized: true, cpuspeed: 1000 },
  ...[5, 10, 40, 50, 80].map((rootdisksize) => offering(`root-${rootdisksize}`, 2, { rootdisksize })),
  offering('linked', 2, { diskofferingid: 'flexible' }),
  offering('retired', 2, { state: 'Inactive' }),
  offering('local', 2, { storagetype: 'local' }),
  offering('ssd', 2, { storagetags: 'ssd' }),
  offering('ssd-raid', 2, { storagetags: 'raid,ssd' }),
  offering('encrypted', 2, { encryptroot: true }),
  offering('bound', 2, { diskofferingstrictness: true }),
  offering('bound-too', 2, { diskofferingstrictness: true }),
]
export const AFFINITY_GROUPS = [
  ...['a', 'b', 'c'].map((id) => ({ id, name: `spread-${id}`, type: 'host anti-affinity' })),
  { id: 'dedicated', name: 'DedicatedGrp', type: 'ExplicitDedication' },
]

const now = (): string => new Date().toISOString().replace(/\.\d+Z/, '+0000')

export class Cloud {
  readonly clusters: TestCluster[] = []
  readonly vms = new Map<string, TestVm>()
  /** Clear this map to simulate lost jobs. */
  readonly jobs = new Map<string, TestJob>()
  /** `command vm` for each request with a valid signature. */
  readonly requests: string[] = []
  /** Offerings for which no host has capacity. */
  readonly full = new Set<string>()
  /** The failure of the next job, by command. A string stands for the plain-text result of older releases. */
  readonly failNext = new Map<string, ApiFailure | string>()
  /** Commands whose next request takes effect, but gets no response. */
  readonly dropNext = new Set<string>()
  /** What happens between the next request for a command taking effect and its response being sent. */
  readonly beforeNextResponse = new Map<string, () => Promise<unknown>>()
  throttled = false
  pageSize = 500
  /** If true, only the cluster API can change the affinity groups of CloudManaged nodes, as in CloudStack 4.23 and later. */
  guardsAffinity = false
  /** An ordinary user may not expunge, does not see destroyed VMs and cannot read settings. */
  isAdmin = true
  /** The zone setting `allow.diskoffering.change.during.scale.vm`. */
  changesDiskOffering = false
  /** Stands in for the hypervisor when a VM is powered on or off. */
  power: (vm: TestVm, on: boolean) => Promise<void> = () => Promise.resolve()
  #gate: Promise<void> | undefined
  readonly #queues = new Map<string, Promise<void>>()

  /** Adds a cluster whose account has the same name. */
  addCluster(name: string, clustertype: TestCluster['clustertype']): TestCluster {
    const cluster = { id: randomUUID(), name, clustertype, state: 'Running', networkid: 'net', vms: [] }
    this.clusters.push(cluster)
    return cluster
  }

  addVm(cluster: TestCluster | undefined, name: string, fields: Partial<TestVm> = {}): TestVm {
    const vm: TestVm = {
      id: randomUUID(),
      name,
      state: 'Running',
      account: cluster?.name ?? 'other',
      created: now(),
      zone: 'z1',
      offering: 'small',
      template: 'v1',
      diskGB: 20,
      diskOffering: 'flexible',
      networks: ['net'],
      affinityGroups: [],
      address: '127.0.0.1',
      tags: [],
      ...fields,
    }
    this.vms.set(vm.id, vm)
    cluster?.vms.push(vm)
    return vm
  }

  /** Jobs stay queued until the returned function is called. */
  holdJobs(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#gate = promise
    return resolve
  }

  async idle(): Promise<void> {
    await Promise.all(this.#queues.values())
  }

  /** The jobs of one object run in order. */
  enqueue(command: string, javaClass: string, objectId: string, work: () => Promise<object> | object) {
    const cmd = `org.apache.cloudstack.api.command.user.${javaClass}`
    const job: TestJob = {
      jobid: randomUUID(),
      cmd,
      created: now(),
      jobinstanceid: objectId,
      jobstatus: 0,
      jobresultcode: 0,
    }
    const planted = this.failNext.get(command)
    this.failNext.delete(command)
    const run = async (): Promise<void> => {
      await this.#gate
      try {
        if (planted !== undefined) throw planted
        Object.assign(job, { jobresult: await work(), jobstatus: 1 })
      } catch (error) {
        const jobresult = error instanceof ApiFailure ? error.body : String(error)
        Object.assign(job, { jobstatus: 2, jobresultcode: 530, jobresult })
      }
      this.#scan()
    }
    this.jobs.set(job.jobid, job)
    this.#queues.set(objectId, Promise.resolve(this.#queues.get(objectId)).then(run))
    return { jobid: job.jobid }
  }

  pendingJob(objectId: string): { jobid: string; jobstatus: 0 } | undefined {
    const job = [...this.jobs.values()].find(
      ({ jobinstanceid, jobstatus }) => jobinstanceid === objectId && jobstatus === 0,
    )
    return job && { jobid: job.jobid, jobstatus: 0 }
  }

  /** Simulates CloudStack's state scanner. A cluster leaves Stopped only when it is started. */
  #scan(): void {
    for (const cluster of this.clusters) {
      if (cluster.clustertype !== 'CloudManaged' || !['Running', 'Alert'].includes(cluster.state)) continue
      cluster.state = ['Running', 'Stopped'].find((all) => cluster.vms.every(({ state }) => state === all)) ?? 'Alert'
    }
  }
}
