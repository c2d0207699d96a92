/** docs/guides/aws.md with `kobe up` against moto. A simulated Node joins for each instance that appears. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { actionOf, type Moto, REGION, startMoto } from '../../../support/fakes/moto.ts'
import { blockUnder, expectPrinted } from '../../../support/harness/manual.ts'
import { repeat } from '../../../support/harness/real-nodes/machines.ts'
import { type SimulatedGuest, startSimulatedGuest } from '../../../support/harness/simulated-guest.ts'
import { needs } from '../../../support/needs.ts'
import { kubectl, ROOT, until } from '../../../support/run.ts'

const GROUP = 'prod-workers'
const GUIDE = readFileSync(join(ROOT, 'docs/guides/aws.md'), 'utf8')
const commands = (prefix: string) =>
  GUIDE.split('\n').flatMap((line) => (line.startsWith(prefix) ? line.replace(/^\w+ /, '') : []))

describe.runIf(needs('kubectl', 'moto'))('an Auto Scaling group', { timeout: 300_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  const joined = new Set<string>()
  let mayJoin = true
  let aws: Moto
  let guest: SimulatedGuest
  const inGuest = (line: string) => kubectl(join(guest.kobe.dir, 'prod.yaml'), line.split(' '))
  const instances = async () => (await aws.group(GROUP)).Instances!
  /** ShouldDecrementDesiredCapacity of each termination by Kobe. */
  const terminations = () =>
    aws.requests
      .filter((one) => actionOf(one).includes('Terminate'))
      .map(({ body }) => body.includes('DesiredCapacity=true'))
  const succeed = async (line: string) => expect(await guest.cli(line)).toMatchObject({ code: 0 })
  async function setRebalancing(isActive: boolean): Promise<void> {
    const processes = { AutoScalingGroupName: GROUP, ScalingProcesses: ['AZRebalance'] }
    await (isActive ? aws.autoScaling.resumeProcesses(processes) : aws.autoScaling.suspendProcesses(processes))
  }

  async function joinNewInstances(): Promise<void> {
    for (const { InstanceId: id = '', AvailabilityZone: zone = '' } of await instances()) {
      if (!mayJoin || joined.has(id)) continue
      await guest.addNode({ name: `node-${id}`, zone, providerID: `aws:///${zone}/${id}` })
      joined.add(id)
    }
  }

  /** The AMI is moto's own record of the version that an instance was launched from. */
  async function expectFleet(ami: string, size = 3): Promise<void> {
    const { Reservations } = await aws.ec2.describeInstances({
      Filters: [{ Name: 'instance-state-name', Values: ['running'] }],
    })
    const running = Reservations!.flatMap(({ Instances }) => Instances!)
    expect(running.map(({ ImageId }) => ImageId)).toEqual(Array(size).fill(ami))
    expect((await aws.group(GROUP)).DesiredCapacity).toBe(size)
    const nodes = await guest.nodes()
    expect(nodes.map(({ metadata }) => metadata.name).sort()).toEqual(
      running.map(({ InstanceId }) => `node-${InstanceId}`).sort(),
    )
    expect(nodes.filter(({ spec }) => spec?.unschedulable)).toEqual([])
    await inGuest('rollout status deployment/web')
  }

  beforeAll(async () => {
    aws = await startMoto(cleanup)
    await aws.createGroup(GROUP, { DesiredCapacity: 3 })
    guest = await startSimulatedGuest(cleanup)
    await joinNewInstances()
    cleanup.defer(repeat(300, joinNewInstances))
    await inGuest('create deployment web --image web:1 --replicas 4')
    await inGuest('create pdb web --selector app=web --max-unavailable 1')
    await guest.onHost(...commands('kubectl ')[0]!.replaceAll('$AWS_', 'dummy-').split(' '))
    const [create, show] = commands('kobe cluster ')
    await succeed(`${create} --aws-endpoint ${aws.url}`)
    await guest.configure()
    await succeed(show!)
  }, 240_000)
  afterEach(() => {
    aws.requests.length = 0
  })
  afterAll(() => cleanup.disposeAsync())

  test('mistakes are refused with their reason', async () => {
    const create = `cluster create other --kubeconfig prod.yaml --provider awsAutoScaling --aws-endpoint ${aws.url}`
    for (const [line, words] of [
      [`${create} --aws-group workers=a`, '--aws-region'],
      [`${create} --aws-region ${REGION} --aws-group gpu=a`, 'there is no node group gpu'],
      [
        `${create} --aws-region ${REGION} --aws-group workers=a --aws-credentials-secret none`,
        'there is no Secret none',
      ],
      ['node rotate prod --image 9', 'there is no version 9'],
    ] as const)
      expect((await guest.cli(line)).output).toContain(words)
  })

  test('an active AZRebalance is named by the plan, and refuses a surge and a scale-down before any change', async () => {
    await setRebalancing(true)
    onTestFinished(() => setRebalancing(false))
    expect((await guest.cli('node plan prod')).output).toContain('--scaling-processes AZRebalance')
    for (const line of [
      'node rotate prod --image 2 --dry-run',
      'node rotate prod --image 2',
      'cluster scale prod --size 2',
    ]) {
      const { code, output } = await guest.cli(line)
      expect(output).toContain('AZRebalance')
      expect(code).not.toBe(0)
    }
    expect(aws.requests.map(actionOf).filter((action) => !action.includes(':Describe'))).toEqual([])
    expect(await guest.onHost('get', 'managedcluster/prod', '-o=jsonpath={.spec.nodeGroups}')).not.toContain('image')
    await expectFleet('ami-1')
  })

  test('Nodes from outside the groups, as of Fargate or Karpenter, are in no node group and hold nothing up', async () => {
    const others = {
      fargate: `aws:///${REGION}a/0abc/fargate-ip-1`,
      karpenter: `aws:///${REGION}a/i-0123456789abcdef0`,
    }
    for (const [name, providerID] of Object.entries(others)) await guest.addNode({ name, providerID })
    onTestFinished(async () => {
      await inGuest('delete node fargate karpenter')
    })
    await inGuest('wait node/fargate node/karpenter --for=condition=Ready')
    const plan = async () => JSON.parse((await guest.cli('node rotate prod --image 2 --dry-run -o json')).output)
    const ungrouped = () => guest.onHost('get', 'managedcluster/prod', '-o=jsonpath={.status.ungrouped}')
    await expect.poll(ungrouped, { timeout: 60_000 }).toBe('["fargate","karpenter"]')
    expect(await plan()).toMatchObject({ groups: [{ nodes: 3 }], batches: Array(3).fill({ waitsFor: [] }) })
  })

  test('the guide: every instance is replaced, surging first', async () => {
    const [dryRun, rotate] = commands('kobe node ')
    await succeed(dryRun!)
    const { code, output } = await guest.cli(rotate!)
    expect(code, output).toBe(0)
    expectPrinted(blockUnder('aws.md', 'Rotate the workers'), output)
    await expectFleet('ami-2')
    expect(terminations()).toEqual([true, true, true])
    expect(joined.size).toBe(6)
    expect(guest.kobe.log()).not.toContain('dummy-SECRET')
  })

  test('a rollback without surge survives a foreign termination, a kill -9 and throttling', async () => {
    // Holds Kobe in its first batch, so that it cannot reach the victim first.
    mayJoin = false
    // Without a surge the capacity never drops, so there is nothing to rebalance.
    await setRebalancing(true)
    onTestFinished(() => setRebalancing(false))
    await succeed('node rotate prod --image 1 --max-surge 0 --no-wait')
    await until('Kobe has replaced an instance', async () =>
      (await instances()).some(({ LaunchTemplate }) => LaunchTemplate?.Version === '1'),
    )
    aws.failWith({ status: 400, code: 'Throttling' })
    const victim = (await instances()).find(({ LaunchTemplate }) => LaunchTemplate?.Version === '2')!.InstanceId!
    await aws.ec2.terminateInstances({ InstanceIds: [victim] })
    await guest.killAndRestartOperator()
    await until('Kobe was throttled', () => guest.kobe.log().includes('Throttling'))
    aws.failWith(undefined)
    mayJoin = true
    // The part of the cloud controller manager.
    await inGuest(`delete node node-${victim} --ignore-not-found`)
    await succeed('node status prod --follow')
    await expectFleet('ami-1')
    expect(terminations()).toEqual([false, false])
  })

  test('no capacity freezes with the message of AWS and loses nothing; unfreezing continues', async () => {
    await guest.configure({ nodeTimeout: '5s' })
    await aws.setFull(GROUP, true)
    await succeed('node rotate prod --image 2 --max-surge 3 --no-wait')
    await until('it is frozen', async () => (await guest.onHost('get', 'nodeoperations')).includes('Frozen'))
    expect((await guest.cli('node status prod -o wide')).output).toContain('Insufficient capacity in eu-west-1a')
    await expectFleet('ami-1')
    await aws.setFull(GROUP, false)
    await guest.onHost('patch', 'managedcluster/prod', '--type=merge', '-p', '{"spec":{"nodeTimeout":"5m"}}')
    await succeed('node unfreeze prod')
    await succeed('node status prod --follow')
    await expectFleet('ami-2')
  })

  test('an autoscaler that sets a stale size during a surge of three terminates no undrained instance', async () => {
    const tag = { ResourceId: GROUP, ResourceType: 'auto-scaling-group', Key: 'k8s.io/cluster-autoscaler/enabled' }
    const Tags = [{ ...tag, Value: 'true', PropagateAtLaunch: false }]
    await aws.autoScaling.createOrUpdateTags({ Tags })
    onTestFinished(async () => {
      mayJoin = true
      await aws.autoScaling.deleteTags({ Tags })
    })
    const ids = async () => (await instances()).map(({ InstanceId }) => InstanceId)
    const rotate = 'node rotate prod --image 1 --max-surge 3'
    const { output: plan } = await guest.cli(`${rotate} --dry-run`)
    const scaled = await guest.cli('cluster scale prod --size 6 --dry-run')
    const cached = (await aws.group(GROUP)).DesiredCapacity!
    // No drain begins before a new node has joined, so every instance is still undrained at the autoscaler's write.
    mayJoin = false
    await succeed(`${rotate} --no-wait`)
    await until('Kobe has grown the group', async () => (await ids()).length > cached)
    const before = await ids()
    await aws.autoScaling.setDesiredCapacity({ AutoScalingGroupName: GROUP, DesiredCapacity: cached + 1 })
    expect(await ids()).toEqual(before)
    mayJoin = true
    await succeed('node status prod --follow')
    await expectFleet('ami-1')
    expect(terminations()).toEqual([true, true, true])
    expect(plan).toContain('group workers gets one new machine at a time')
    expect(scaled.output).toContain('raise the minimum size of its scaling group to 6')
  })

  test('scaling sets the desired capacity, and a Destroy leaves nothing to relaunch', async () => {
    for (const size of [4, 2]) {
      await succeed(`cluster scale prod --size ${size}`)
      await expectFleet('ami-1', size)
    }
    await succeed('cluster destroy prod --yes')
    expect(await aws.group(GROUP)).toMatchObject({ DesiredCapacity: 0, Instances: [] })
  })
})
