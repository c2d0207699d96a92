/** `kobe doctor` with a cluster whose workers are an Auto Scaling group on moto. */
import { expect, test } from 'vitest'
import { REGION, startMoto } from '../../../support/fakes/moto.ts'
import { startSimulatedGuest } from '../../../support/harness/simulated-guest.ts'
import { needs } from '../../../support/needs.ts'

const GROUP = 'prod-workers'

test.runIf(needs('kubectl', 'moto'))(
  'kobe doctor names an active AZRebalance, and says when it cannot ask AWS',
  { timeout: 300_000 },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const aws = await startMoto(cleanup)
    await aws.createGroup(GROUP)
    const guest = await startSimulatedGuest(cleanup)
    for (const { InstanceId: id, AvailabilityZone: zone = '' } of (await aws.group(GROUP)).Instances!)
      await guest.addNode({ name: `node-${id}`, zone, providerID: `aws:///${zone}/${id}` })
    const provider = `--provider awsAutoScaling --aws-region ${REGION} --aws-endpoint ${aws.url}`
    const created = await guest.cli(
      `cluster create prod --kubeconfig prod.yaml ${provider} --aws-group workers=${GROUP}`,
    )
    expect(created).toMatchObject({ code: 0 })
    await guest.configure()
    expect(await guest.cli('doctor')).toEqual({ code: 0, output: expect.stringContaining('finds nothing in the way') })

    await aws.autoScaling.resumeProcesses({ AutoScalingGroupName: GROUP, ScalingProcesses: ['AZRebalance'] })
    expect(await guest.cli('doctor --quiet')).toEqual({
      code: 13,
      output: expect.stringMatching(/^error +clusters +cluster prod: .*AZRebalance.*\n +fix: .*suspend/i),
    })

    aws.failWith({ status: 403, code: 'AccessDenied' })
    expect((await guest.cli('doctor')).output).toMatch(
      /unchecked +clusters .*its provider cannot be asked: .*AccessDenied/,
    )
  },
)
