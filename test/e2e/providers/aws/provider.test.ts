/** Provider awsAutoScaling against moto. */
import { inspect } from 'node:util'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { systemClock } from '../../../../src/kube/clock.ts'
import { createAwsProvider } from '../../../../src/providers/aws-autoscaling/aws-provider.ts'
import type { ClusterTarget, Machine, Provider } from '../../../../src/providers/provider.ts'
import { scalingGroupContract } from '../../../contract/scaling-group-contract.ts'
import { createMemoryKube } from '../../../support/fakes/memory-kube.ts'
import { actionOf, type Moto, REGION, startMoto } from '../../../support/fakes/moto.ts'
import { needs } from '../../../support/needs.ts'
import { eventually } from '../../../support/run.ts'

describe.runIf(needs('moto'))('provider awsAutoScaling', () => {
  const cleanup = new AsyncDisposableStack()
  const client = createMemoryKube()
  const open = (clock = systemClock) => createAwsProvider({ client, clock }) as Required<Provider>
  const provider = open()
  let aws: Moto
  beforeAll(async () => {
    aws = await startMoto(cleanup)
    await aws.createGroup('shared')
  }, 180_000)
  afterEach(() => aws.failWith(undefined))
  afterAll(() => cleanup.disposeAsync())

  function target(name: string, settings: object = {}): ClusterTarget {
    const awsAutoScaling = { region: REGION, endpoint: aws.url, groupNames: { workers: name }, ...settings }
    return { namespace: 'n', name, uid: name, config: { type: 'awsAutoScaling', awsAutoScaling } }
  }
  async function create(...args: Parameters<Moto['createGroup']>) {
    await aws.createGroup(...args)
    const [name] = args
    return { cluster: target(name), ids: (await aws.group(name)).Instances!.map(({ InstanceId }) => InstanceId!) }
  }
  const mixed = (LaunchTemplateName: string, Overrides: object[]) => ({
    LaunchTemplate: undefined,
    MixedInstancesPolicy: {
      LaunchTemplate: { LaunchTemplateSpecification: { LaunchTemplateName, Version: '1' }, Overrides },
    },
  })

  scalingGroupContract('awsAutoScaling', async () => ({
    open,
    cluster: async (name) => (await create(name)).cluster,
    full: ({ name }, isFull) => aws.setFull(name, isFull),
    throttle: async (_, isThrottled) => aws.failWith(isThrottled ? { status: 400, code: 'Throttling' } : undefined),
    close: async () => undefined,
  }))

  test('listing 62 instances of two groups takes two requests', async () => {
    await create('large', { DesiredCapacity: 60, MaxSize: 60 })
    aws.requests.length = 0
    expect(await provider.listMachines(target('large', { groupNames: { a: 'large', b: 'shared' } }))).toHaveLength(62)
    expect(aws.requests).toHaveLength(2)
  })

  test('concurrent terminations do not shrink a group below the target', async () => {
    const { cluster, ids } = await create('race', { DesiredCapacity: 3 })
    await Promise.all(ids.map((id) => provider.terminate(cluster, id, { shrinkTo: 2 })))
    expect((await aws.group('race')).DesiredCapacity).toBe(2)
  })

  test('lifecycle hooks are waited for, and an instance on standby is left alone', async () => {
    const { cluster, ids } = await create('hooks', { DesiredCapacity: 3 })
    for (const [index, state] of ['Pending:Wait', 'Terminating:Wait', 'Standby'].entries())
      await aws.setState(ids[index]!, state)
    expect(await provider.listMachines(cluster)).toMatchObject([
      { state: 'Creating', activity: 'a launch lifecycle hook' },
      { state: 'Terminating', activity: 'a termination lifecycle hook' },
      { state: 'Running' },
    ])
    aws.requests.length = 0
    expect(await provider.terminate(cluster, ids[1]!, { shrinkTo: 0 })).toMatchObject({ state: 'Terminating' })
    await expect(provider.terminate(cluster, ids[2]!)).rejects.toThrow('return it to service')
    expect(aws.requests.map(actionOf).join()).not.toContain('Terminate')
  })

  test('an instance that was stopped through EC2 is not Running', async () => {
    const { cluster, ids } = await create('stopped')
    await aws.ec2.stopInstances({ InstanceIds: [ids[0]!] })
    expect(await provider.listMachines(cluster)).toMatchObject([{ state: 'Stopped' }, { state: 'Running' }])
  })

  test('warm instances are not machines; outdated ones are terminated before the group grows', async () => {
    const { cluster, ids } = await create('warm')
    const warmState = async () =>
      (await aws.ec2.describeInstances({ InstanceIds: [ids[0]!] })).Reservations![0]!.Instances![0]!.State!.Name
    await aws.autoScaling.putWarmPool({ AutoScalingGroupName: 'warm' })
    await aws.setState(ids[0]!, 'Warmed:Running')
    expect(await provider.listMachines(cluster)).toMatchObject([{ id: ids[1] }])
    await provider.updateGroup(cluster, 'workers', { size: 3 })
    expect(await warmState()).toBe('running')
    const surge = () => provider.updateGroup(cluster, 'workers', { size: 4, settings: { image: '2' } })
    await expect(surge()).rejects.toMatchObject({ code: 'Conflict', message: expect.stringContaining('warm pool') })
    expect(await warmState()).toBe('terminated')
    await surge()
    expect(await provider.listMachines(cluster)).toHaveLength(4)
  })

  test('the age of an instance counts from its first launch, not from its last start', async () => {
    const { cluster, ids: InstanceIds } = await create('aged', { DesiredCapacity: 1 })
    const launchTime = async () =>
      Number((await aws.ec2.describeInstances({ InstanceIds })).Reservations![0]!.Instances![0]!.LaunchTime)
    const [{ createdAt }] = (await provider.listMachines(cluster)) as [Machine]
    const restarted = await eventually('a start in a later second', 60_000, async () => {
      await aws.ec2.stopInstances({ InstanceIds })
      await aws.ec2.startInstances({ InstanceIds })
      return (await launchTime()) > createdAt! && (await launchTime())
    })
    expect(await provider.listMachines(cluster)).toMatchObject([{ createdAt, launchedAt: restarted }])
  })

  test('a rotation by age does not draw instances from the warm pool that are too old', async () => {
    const { cluster, ids } = await create('aged-warm')
    await aws.autoScaling.putWarmPool({ AutoScalingGroupName: 'aged-warm' })
    await aws.setState(ids[0]!, 'Warmed:Stopped')
    await provider.updateGroup(cluster, 'workers', { size: 3, createdSince: 0 })
    await expect(provider.terminate(cluster, ids[1]!, { createdSince: Date.now() + 1 })).rejects.toThrow(
      'to drop 1 outdated instance',
    )
  })

  const obstacles = (cluster: ClusterTarget, settings = {}) =>
    provider.obstacles(cluster, [{ name: 'workers', type: 'worker', settings }])
  const blocking = (words: string, fix: string) => [
    { group: 'workers', blocks: true, message: expect.stringContaining(words), fix: expect.stringContaining(fix) },
  ]

  test('the version of an EKS managed node group is left to EKS', async () => {
    const { cluster } = await create('eks', { Tags: [{ Key: 'eks:nodegroup-name', Value: 'blue' }] })
    const settings = { image: '2' }
    await expect(provider.updateGroup(cluster, 'workers', { settings })).rejects.toThrow('managed node group blue')
    expect((await aws.group('eks')).LaunchTemplate?.Version).toBe('1')
    expect(await obstacles(cluster, settings)).toMatchObject(blocking('node group blue', 'update-nodegroup-version'))
    expect(await obstacles(cluster)).toEqual([])
  })

  test('a new version is refused while overrides name an AMI of their own', async () => {
    const { cluster } = await create('pinned', mixed('pinned', [{ InstanceType: 'm5.large', ImageId: 'ami-0' }]))
    const settings = { image: '2' }
    await expect(provider.updateGroup(cluster, 'workers', { settings })).rejects.toThrow('ami-0')
    expect(await obstacles(cluster, settings)).toMatchObject(blocking('ami-0', 'remove ImageId'))
    expect(await obstacles(cluster)).toEqual([])
  })

  test('the documented policy allows an AMI from Systems Manager; a missing right and a moved parameter are named', async () => {
    const { cluster } = await create('ssm')
    const { LaunchTemplateVersion } = await aws.ec2.createLaunchTemplateVersion({
      LaunchTemplateName: 'ssm',
      LaunchTemplateData: { ImageId: 'resolve:ssm:/prod/ami', InstanceType: 'm5.large' },
    })
    const setParameter = (Value: string) =>
      aws.ec2.createTags({
        Resources: [LaunchTemplateVersion!.LaunchTemplateId!],
        Tags: [{ Key: 'test/parameter', Value }],
      })
    await setParameter('ami-3')
    const settings = { image: '3' }
    await provider.updateGroup(cluster, 'workers', { settings, size: 3 })
    expect(await obstacles(cluster)).toEqual([])
    await setParameter('ami-4')
    expect(await obstacles(cluster)).toMatchObject([
      {
        blocks: false,
        message: expect.stringMatching(/ 1 instance .* ami-4/),
        fix: expect.stringContaining('--older'),
      },
    ])

    await provider.updateGroup(cluster, 'workers', { settings: { image: '1' } })
    aws.allowed.delete('ssm:GetParameters')
    onTestFinished(() => {
      aws.allowed.add('ssm:GetParameters')
    })
    expect(await obstacles(cluster, settings)).toMatchObject(blocking('/prod/ami', 'ssm:GetParameters'))
  })

  test('a suspended Launch process and an instance on standby are known beforehand', async () => {
    const { cluster, ids } = await create('idle')
    await aws.autoScaling.suspendProcesses({ AutoScalingGroupName: 'idle', ScalingProcesses: ['Launch'] })
    await aws.setState(ids[0]!, 'Standby')
    expect(await obstacles(cluster)).toMatchObject([
      ...blocking('Launch process suspended', 'resume'),
      { machineIds: [ids[0]], blocks: true, message: expect.stringContaining('Standby') },
    ])
  })

  test('AZRebalance is no obstacle in a single zone', async () => {
    const { cluster } = await create('one-zone', { AvailabilityZones: [`${REGION}a`] })
    await aws.autoScaling.resumeProcesses({ AutoScalingGroupName: 'one-zone', ScalingProcesses: ['AZRebalance'] })
    expect(await obstacles(cluster)).toEqual([])
  })

  test('$Latest stays while it is the wanted version', async () => {
    const { cluster } = await create('latest', { LaunchTemplate: { LaunchTemplateName: 'latest', Version: '$Latest' } })
    expect(await provider.listGroups(cluster)).toMatchObject([{ settings: { image: '2' } }])
    await provider.updateGroup(cluster, 'workers', { settings: { image: '2' } })
    expect((await aws.group('latest')).LaunchTemplate?.Version).toBe('$Latest')
    await provider.updateGroup(cluster, 'workers', { settings: { image: '1' } })
    expect((await aws.group('latest')).LaunchTemplate?.Version).toBe('1')
  })

  test('a mixed instances policy is kept; weights are refused', async () => {
    const Overrides = [{ InstanceType: 'm5.large' }, { InstanceType: 'm6i.large' }]
    const { cluster } = await create('mixed', mixed('mixed', Overrides))
    await provider.updateGroup(cluster, 'workers', { settings: { image: '2' } })
    expect((await aws.group('mixed')).MixedInstancesPolicy?.LaunchTemplate).toMatchObject({
      LaunchTemplateSpecification: { Version: '2' },
      Overrides,
    })
    await create('weighted', mixed('weighted', [{ InstanceType: 'm5.large', WeightedCapacity: '2' }]))
    await expect(provider.listMachines(target('weighted'))).rejects.toThrow('instance weights')
  })

  test('size limits and a suspended Launch process refuse a call before it changes anything', async () => {
    const { cluster, ids } = await create('tight', { MinSize: 2, MaxSize: 2 })
    await aws.autoScaling.suspendProcesses({ AutoScalingGroupName: 'tight', ScalingProcesses: ['Launch'] })
    const before = await aws.group('tight')
    await expect(provider.updateGroup(cluster, 'workers', { size: 3, settings: { image: '2' } })).rejects.toThrow(
      '2 to 2 instances, not 3',
    )
    await expect(provider.terminate(cluster, ids[0]!, { shrinkTo: 1 })).rejects.toThrow('not 1')
    await expect(provider.terminate(cluster, ids[0]!)).rejects.toThrow('Launch process suspended')
    expect(await aws.group('tight')).toEqual(before)
  })

  test('a launch that failed long ago is not reported', async () => {
    const { cluster } = await create('stale')
    await aws.setFull('stale', true)
    await provider.updateGroup(cluster, 'workers', { size: 3 })
    const later = open({ ...systemClock, now: () => Date.now() + 3_600_000 })
    expect((await later.listGroups(cluster))[0]).not.toHaveProperty('failure')
  })

  test.each([
    [{ image: '3' }, 'there is no version 3'],
    [{ image: '$Latest' }, 'must be the number'],
    [{ image: '2', offering: 'm5.xlarge' }, 'defined by the launch template'],
  ])('%j is refused', async (settings, words) => {
    expect(await provider.validateSettings(target('shared'), 'worker', settings)).toMatchObject([
      { message: expect.stringContaining(words) },
    ])
    await expect(provider.updateGroup(target('shared'), 'workers', { settings })).rejects.toThrow(words)
  })

  test('a missing group is an error, not an empty cluster', async () => {
    await expect(provider.listMachines(target('none'))).rejects.toThrow('group none does not exist')
    await expect(provider.terminate(target('none'), 'i-1')).rejects.toThrow('does not exist')
  })

  test("a Secret is read for every call, and never falls back to the operator's credentials", async () => {
    const cluster = target('shared', { credentialsSecretRef: { name: 'aws' } })
    const metadata = { name: 'aws', namespace: 'n' }
    await expect(provider.listGroups(cluster)).rejects.toThrow('there is no Secret n/aws')
    await expect(provider.listGroups(target('shared', { credentialSecretRef: {} }))).rejects.toThrow(
      'not a known field',
    )
    for (const key of ['first', 'second']) {
      const data = {
        AWS_ACCESS_KEY_ID: btoa(`${key}\n`),
        AWS_SECRET_ACCESS_KEY: btoa('s'),
        AWS_SESSION_TOKEN: btoa(key),
      }
      await client.create(SECRETS, { metadata, data })
      await provider.listGroups(cluster)
      expect(aws.requests.at(-1)?.headers).toMatchObject({
        authorization: expect.stringContaining(`Credential=${key}/`),
        'x-amz-security-token': key,
      })
      await client.delete(SECRETS, metadata)
    }
    await provider.listGroups(target('shared'))
    expect(aws.requests.at(-1)?.headers.authorization).toContain('Credential=operator-key/')
  })

  test.each([
    [503, 'RequestLimitExceeded', 'Throttled'],
    [400, 'ScalingActivityInProgress', 'Conflict'],
    [500, 'ResourceContention', 'Conflict'],
    [403, 'SignatureDoesNotMatch', 'Refused'],
    [403, 'ExpiredToken', 'Transient'],
    [500, 'InternalFailure', 'Transient'],
  ])('HTTP %i %s is %s', async (status, code, expected) => {
    aws.failWith({ status, code, message: 'the reason\nx-amz-security-token:hidden' })
    const error = await provider.listGroups(target('shared')).catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code: expected, message: expect.stringContaining('the reason') })
    expect(inspect(error)).not.toContain('hidden')
  })
})
