/** moto as AWS. Kobe reaches it through a gateway that enforces the actions of the documented IAM policy and can inject errors. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AutoScaling, type CreateAutoScalingGroupType } from '@aws-sdk/client-auto-scaling'
import { EC2 } from '@aws-sdk/client-ec2'
import { judgeCommand } from '../../../scripts/assets/judges.ts'
import { eventually, ROOT, start } from '../run.ts'
import { type ScriptedRequest, startScriptedServer } from './scripted-server.ts'

export const REGION = 'eu-west-1'
/** The environment for every process that has an AWS client. */
const AWS_ENV = {
  AWS_ACCESS_KEY_ID: 'operator-key',
  AWS_SECRET_ACCESS_KEY: 'operator-secret',
  AWS_SESSION_TOKEN: '',
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  AWS_EC2_METADATA_DISABLED: 'true',
}
const command = judgeCommand('moto')

const policy = JSON.parse(readFileSync(join(ROOT, 'examples/aws/iam-policy.json'), 'utf8'))
const ALLOWED: string[] = policy.Statement.flatMap(({ Action }: { Action: string[] }) => Action)

export const actionOf = ({ headers, body }: ScriptedRequest): string =>
  `${/(\w+)\/aws4_request/.exec(headers.authorization ?? '')?.[1]}:${new URLSearchParams(body).get('Action')}`

export interface AwsFault {
  readonly status: number
  readonly code: string
  readonly message?: string
}

function errorXml(action: string, { code, message = action }: AwsFault): string {
  const error = `<Error><Code>${code}</Code><Message>${message}</Message></Error>`
  return action.startsWith('ec2:')
    ? `<Response><Errors>${error}</Errors></Response>`
    : `<ErrorResponse>${error}</ErrorResponse>`
}

type Interceptor = (action: string, params: URLSearchParams) => Promise<AwsFault | undefined>

export type Moto = Awaited<ReturnType<typeof startMoto>>

export async function startMoto(cleanup: AsyncDisposableStack) {
  Object.assign(process.env, AWS_ENV)
  delete process.env['AWS_PROFILE']
  const [program, ...args] = command!
  const server = start(program, args, { env: { MOTO_EC2_LOAD_DEFAULT_AMIS: 'false' } })
  cleanup.defer(async () => {
    server.child.kill()
    await server.exited
  })
  const endpoint = await eventually('moto listens', 120_000, async () => {
    if (server.child.exitCode !== null) throw new Error(server.output())
    return /listening on (\S+)/.exec(server.output())?.[1]
  })
  const autoScaling = new AutoScaling({ region: REGION, endpoint })
  const ec2 = new EC2({ region: REGION, endpoint })

  /** AWS reads a Systems Manager parameter with the caller's rights: to resolve it, and to validate a version that names it. */
  async function readsParameter({ body }: ScriptedRequest): Promise<boolean> {
    const params = new URLSearchParams(body)
    if (params.get('Action') !== 'UpdateAutoScalingGroup') return params.get('ResolveAlias') === 'true'
    const field = (name: string) => [...params].find(([key]) => key.endsWith(`.${name}`))?.[1]
    const { LaunchTemplateVersions = [] } = await ec2.describeLaunchTemplateVersions({
      LaunchTemplateId: field('LaunchTemplateId'),
      Versions: [field('Version')!],
    })
    return LaunchTemplateVersions.some((one) => one.LaunchTemplateData?.ImageId?.startsWith('resolve:ssm:'))
  }
  const allowed = new Set(ALLOWED)
  let injected: AwsFault | undefined
  let intercept: Interceptor | undefined
  const gateway = cleanup.use(
    await startScriptedServer(async (request, response) => {
      const action = actionOf(request)
      const needed = (await readsParameter(request)) ? [action, 'ssm:GetParameters'] : [action]
      const fault = needed.every((one) => allowed.has(one))
        ? (injected ?? (await intercept?.(action, new URLSearchParams(request.body))))
        : { status: 403, code: 'AccessDenied' }
      if (fault) return response.writeHead(fault.status).end(errorXml(action, fault))
      const headers = {
        authorization: request.headers.authorization!,
        'content-type': request.headers['content-type']!,
      }
      const answer = await fetch(endpoint, { method: 'POST', headers, body: request.body })
      return response.writeHead(answer.status).end(await answer.text())
    }),
  )
  const group = async (name: string) =>
    (await autoScaling.describeAutoScalingGroups({ AutoScalingGroupNames: [name] })).AutoScalingGroups![0]!
  return {
    url: gateway.url,
    requests: gateway.requests,
    autoScaling,
    ec2,
    group,
    /** The actions that Kobe's IAM policy allows. */
    allowed,
    /** `interceptor` runs before each of Kobe's requests takes effect, and may fail it. */
    intercept(interceptor: Interceptor) {
      intercept = interceptor
    },
    failWith(fault: AwsFault | undefined) {
      injected = fault
    },
    /** Creates a group and a launch template of the same name, whose versions 1 and 2 boot ami-1 and ami-2. AZRebalance is suspended. */
    async createGroup(name: string, overrides: Partial<CreateAutoScalingGroupType> = {}) {
      const version = (ImageId: string) => ({
        LaunchTemplateName: name,
        LaunchTemplateData: { ImageId, InstanceType: 'm5.large' as const },
      })
      await ec2.createLaunchTemplate(version('ami-1'))
      await ec2.createLaunchTemplateVersion(version('ami-2'))
      await autoScaling.createAutoScalingGroup({
        AutoScalingGroupName: name,
        LaunchTemplate: { LaunchTemplateName: name, Version: '1' },
        AvailabilityZones: [`${REGION}a`, `${REGION}b`],
        MinSize: 0,
        DesiredCapacity: 2,
        MaxSize: 8,
        ...overrides,
      })
      await autoScaling.suspendProcesses({ AutoScalingGroupName: name, ScalingProcesses: ['AZRebalance'] })
    },
    async setFull(name: string, isFull: boolean) {
      const tag = { ResourceId: name, ResourceType: 'auto-scaling-group', PropagateAtLaunch: false }
      await autoScaling.createOrUpdateTags({ Tags: [{ ...tag, Key: 'test/full', Value: String(isFull) }] })
      // moto retries launches only when the size is set.
      await autoScaling.setDesiredCapacity({
        AutoScalingGroupName: name,
        DesiredCapacity: (await group(name)).DesiredCapacity,
      })
    },
    setState: (id: string, Value: string) => ec2.createTags({ Resources: [id], Tags: [{ Key: 'test/state', Value }] }),
  }
}
