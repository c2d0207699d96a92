// biome-ignore-all lint/style/noExcessiveLinesPerFile: users copy it as one file
/**
 * A server for Kobe's webhook provider (docs/guides/webhook-provider.md). It needs Node.js 26 and nothing else: copy it.
 *
 * It verifies signatures, makes requests repeatable, and runs slow work in the background. The machines are switched by a driver,
 * a program of yours that is called as `DRIVER ACTION [MACHINE]`: see docs/guides/webhook-provider.md.
 */
import { execFile } from 'node:child_process'
import { createHmac, timingSafeEqual } from 'node:crypto'
import { accessSync, constants, readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import type { AddressInfo } from 'node:net'
import { resolve } from 'node:path'
import { env } from 'node:process'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'

const USAGE = `usage: node webhook-server.ts --cluster NAME --secret-file FILE --driver PROGRAM
  [--host 127.0.0.1] [--port 8470] [--tls-cert FILE --tls-key FILE]`
const MAX_AGE_MS = 300_000
const MAX_REQUEST_BYTES = 65_536
const READ_TIMEOUT_MS = 60_000
const JOB_TIMEOUT_MS = 1_800_000
/** A job that takes longer goes on in the background. */
const ANSWER_WITHIN_MS = 1_000

const STATUS = {
  BadRequest: 400,
  Unauthorized: 401,
  NotFound: 404,
  Conflict: 409,
  Refused: 422,
  Throttled: 429,
  NotImplemented: 501,
  Transient: 503,
  InsufficientCapacity: 507,
}
type Code = keyof typeof STATUS
const EXIT_CODES: Record<string, Code> = {
  64: 'NotImplemented',
  65: 'Refused',
  69: 'InsufficientCapacity',
  75: 'Throttled',
}

class Failure extends Error {
  readonly code: Code
  constructor(code: Code, message: string) {
    super(message)
    this.code = code
  }
}

interface Settings {
  offering?: string
  rootDiskSizeGB?: number
  affinityGroups?: string[]
  image?: string
}

interface Machine {
  id: string
  name: string
  state: string
  kubernetesVersion?: string
  settings?: Settings
  failure?: { code: Code; message: string } | undefined
}

interface Request {
  version: number
  cluster: { name: string }
  action: string
  machineId?: string
  type?: string
  kubernetesVersion?: string
  settings?: Settings
  machine?: { name: string; type: string; group: string; zone?: string; kubernetesVersion?: string; settings: Settings }
}

const options = readOptions()
/** All by machine name. */
const jobs = new Map<string, { action: string; machine: Machine }>()
const failures = new Map<string, Machine['failure']>()
const failedCreations = new Map<string, Machine>()
/** By action, machine and version: true, or why it failed. */
const upgrades = new Map<string, true | Failure>()
const seenIds = new Set<string>()

function readOptions() {
  try {
    const names = ['cluster', 'secret-file', 'driver', 'host', 'port', 'tls-cert', 'tls-key']
    const { values } = parseArgs({
      options: Object.fromEntries(names.map((name) => [name, { type: 'string' as const }])),
    })
    const required = (name: string): string => {
      if (values[name] === undefined) throw new Error(`--${name} is missing`)
      return values[name]
    }
    const key = /^whsec_(\S{32,})/.exec(readFileSync(required('secret-file'), 'utf8'))?.[1]
    if (key === undefined) throw new Error('the secret must be whsec_ and at least 24 random bytes in base64')
    accessSync(required('driver'), constants.X_OK)
    const hasTls = (values['tls-cert'] ?? values['tls-key']) !== undefined
    return {
      cluster: required('cluster'),
      driver: resolve(required('driver')),
      key: Buffer.from(key, 'base64'),
      host: values['host'] ?? '127.0.0.1',
      port: Number(values['port'] ?? 8470),
      tls: hasTls && { cert: readFileSync(required('tls-cert')), key: readFileSync(required('tls-key')) },
    }
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n${USAGE}\n`)
    process.exit(2)
  }
}

const log = (line: string) => process.stdout.write(`${new Date().toISOString()} ${line}\n`)

function verify(headers: http.IncomingHttpHeaders, body: string): void {
  const id = String(headers['webhook-id'])
  const timestamp = headers['webhook-timestamp']
  const expected = Buffer.from(
    `v1,${createHmac('sha256', options.key).update(`${id}.${timestamp}.${body}`).digest('base64')}`,
  )
  const signatures = String(headers['webhook-signature'])
    .split(' ')
    .map((one) => Buffer.from(one))
  if (!signatures.some((one) => one.length === expected.length && timingSafeEqual(one, expected)))
    throw new Failure('Unauthorized', 'wrong signature')
  if (!(Math.abs(Date.now() - Number(timestamp) * 1000) <= MAX_AGE_MS))
    throw new Failure('Unauthorized', 'the timestamp is off by more than 5 minutes')
  if (seenIds.has(id)) throw new Failure('Unauthorized', 'the request was replayed')
  seenIds.add(id)
  setTimeout(() => seenIds.delete(id), 2 * MAX_AGE_MS).unref()
}

/** No shell is involved: values reach the driver as arguments and environment variables. */
function drive(
  args: string[],
  { machine, type, kubernetesVersion, settings = machine?.settings }: Partial<Request> = {},
  timeout = READ_TIMEOUT_MS,
): Promise<string> {
  const variables = {
    ...env,
    KOBE_CLUSTER: options.cluster,
    KOBE_TYPE: type ?? machine?.type,
    KOBE_GROUP: machine?.group,
    KOBE_ZONE: machine?.zone,
    KOBE_OFFERING: settings?.offering,
    KOBE_ROOT_DISK_GB: settings?.rootDiskSizeGB?.toString(),
    KOBE_AFFINITY_GROUPS: settings?.affinityGroups && JSON.stringify(settings.affinityGroups),
    KOBE_IMAGE: settings?.image,
    KOBE_KUBERNETES_VERSION: kubernetesVersion ?? machine?.kubernetesVersion,
  }
  return new Promise((done, fail) => {
    execFile(options.driver, args, { env: variables, timeout, maxBuffer: 2 ** 24 }, (error, stdout, stderr) => {
      if (error === null) return done(stdout)
      const reason = stderr.trim().slice(-250) || `driver ${args[0]} ended with ${error.signal ?? error.code}`
      fail(new Failure(EXIT_CODES[String(error.code)] ?? 'Transient', reason))
    }).stdin?.end()
  })
}

const jsonLines = (output: string) =>
  output
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => JSON.parse(line))

async function list(): Promise<Machine[]> {
  // A job that ends while the driver lists may not show in its output yet.
  const runningBefore = [...jobs]
  const listed: Machine[] = jsonLines(await drive(['list']))
  const running = new Map([...runningBefore, ...jobs])
  for (const [name, machine] of failedCreations) {
    const leftover = listed.find((one) => one.name === name)
    if (leftover === undefined) listed.push({ ...machine, state: 'Error' })
    else leftover.state = 'Error'
  }
  const idle = listed.filter(({ name }) => !running.has(name))
  return [
    ...idle.map((machine) => ({ ...machine, failure: failures.get(machine.name) ?? machine.failure })),
    ...[...running.values()].map(({ machine }) => machine),
  ]
}

async function find(key: 'id' | 'name', value: string | undefined): Promise<Machine> {
  const machine = (await list()).find((one) => one[key] === value)
  if (machine === undefined) throw new Failure('NotFound', `there is no machine ${value}`)
  return machine
}

/** One job per machine at a time. `machine` is what lists show while it runs. */
async function runJob(request: Request, machine: Machine, onEnd?: (failure?: Failure) => void): Promise<Machine> {
  const { action } = request
  const { id, name } = machine
  const running = jobs.get(name)
  if (running?.action === action) return running.machine
  if (running !== undefined) throw new Failure('Conflict', `${name} is busy: ${running.action}`)
  log(`${action} ${name}`)
  failures.delete(name)
  jobs.set(name, { action, machine: { ...machine, failure: undefined } })
  const job = drive([action, id], request, JOB_TIMEOUT_MS)
    .then(() => onEnd?.())
    .catch((error: Failure) => {
      onEnd?.(error)
      log(`${action} ${name} failed: ${error.message}`)
      const code = Object.values(EXIT_CODES).includes(error.code) ? error.code : 'Transient'
      // Kobe asks for the result of this step. If it saw it in a list first, the answer would fail the next attempt.
      if (action !== 'upgradeCluster')
        failures.set(name, { code: code === 'NotImplemented' ? 'Refused' : code, message: error.message })
      throw error
    })
    .finally(() => jobs.delete(name))
  await Promise.race([job, delay(ANSWER_WITHIN_MS)])
  return await find('name', name)
}

async function power(request: Request, from: string, during: string, to: string): Promise<Machine> {
  const machine = await find('id', request.machineId)
  if (machine.state === during || machine.state === to) return machine
  if (machine.state !== from) throw new Failure('Conflict', `${machine.name} is ${machine.state}`)
  return await runJob(request, { ...machine, state: during })
}

async function change(request: Request): Promise<Machine> {
  const machine = await find('id', request.machineId)
  const canonical = (value: unknown) => JSON.stringify(Array.isArray(value) ? value.toSorted() : value)
  const differing = Object.entries(request.settings ?? {}).filter(
    ([key, value]) => canonical(value) !== canonical(machine.settings?.[key as keyof Settings]),
  )
  if (differing.length === 0) return machine
  if (machine.state !== 'Stopped') throw new Failure('Conflict', `${machine.name} is ${machine.state}`)
  if ((request.settings?.rootDiskSizeGB ?? Infinity) < (machine.settings?.rootDiskSizeGB ?? 0))
    throw new Failure('Refused', 'disks never shrink')
  return await runJob({ ...request, settings: Object.fromEntries(differing) }, machine)
}

async function create(request: Request): Promise<Machine> {
  const { machine } = request
  if (machine === undefined) throw new Failure('BadRequest', 'machine is missing')
  const existing = (await list()).find(({ name }) => name === machine.name)
  if (existing !== undefined) return existing
  const creating = { ...machine, id: machine.name, state: 'Creating' }
  // It stays in the list until it is terminated, or Kobe would never learn why it did not come.
  return await runJob(request, creating, (failure) => {
    if (failure !== undefined && failure.code !== 'Throttled') failedCreations.set(machine.name, creating)
  })
}

async function terminate(request: Request): Promise<Machine> {
  const { name } = await find('id', request.machineId)
  failedCreations.delete(name)
  return await runJob(request, { ...(await find('name', name)), state: 'Terminating' })
}

const upgradeKey = ({ action, machineId, kubernetesVersion }: Request) => `${action} ${machineId} ${kubernetesVersion}`

/** Kobe repeats the request until it sees the result; the driver runs again only after a failure. */
async function upgrade(request: Request): Promise<Machine> {
  const machine = await find('id', request.machineId)
  if (upgrades.get(upgradeKey(request)) === true) return machine
  if (machine.state !== 'Running') throw new Failure('Conflict', `${machine.name} is ${machine.state}`)
  return await runJob(request, machine, (failure) => upgrades.set(upgradeKey(request), failure ?? true))
}

/** A failure is reported once; the request after that tries again. */
async function upgradeCluster(request: Request): Promise<{ done: boolean }> {
  const key = upgradeKey(request)
  try {
    if (!upgrades.has(key)) await upgrade(request)
    const result = upgrades.get(key)
    if (result instanceof Failure) throw result
    return { done: result === true }
  } catch (error) {
    if (!(error instanceof Failure) || upgrades.get(key) !== error) throw error
    upgrades.delete(key)
    throw error.code === 'Transient' ? new Failure('Refused', error.message) : error
  }
}

/** The machine may be gone already, so it is looked up in etcd. */
async function removeEtcdMember({ action, machineId = '' }: Request): Promise<object> {
  const { etcd }: { etcd: { machineId?: string }[] } = JSON.parse(await drive(['health']))
  if (!etcd.some((member) => member.machineId === machineId)) return {}
  log(`${action} ${machineId}`)
  await drive([action, machineId])
  return {}
}

const ACTIONS = new Map<string, (request: Request) => Promise<object>>([
  ['list', async () => ({ machines: await list() })],
  ['stop', async (request) => ({ machine: await power(request, 'Running', 'Stopping', 'Stopped') })],
  ['start', async (request) => ({ machine: await power(request, 'Stopped', 'Starting', 'Running') })],
  ['change', async (request) => ({ machine: await change(request) })],
  ['create', async (request) => ({ machine: await create(request) })],
  ['terminate', async (request) => ({ machine: await terminate(request) })],
  ['removeEtcdMember', removeEtcdMember],
  ['upgrade', async (request) => ({ machine: await upgrade(request) })],
  ['upgradeCluster', upgradeCluster],
  ['validate', async (request) => ({ problems: jsonLines(await drive(['validate'], request)) })],
  ['health', async () => JSON.parse(await drive(['health']))],
])

async function handle(incoming: http.IncomingMessage): Promise<object> {
  if (incoming.method !== 'POST' || !(Number(incoming.headers['content-length']) <= MAX_REQUEST_BYTES))
    throw new Failure('BadRequest', `send a POST with a Content-Length of at most ${MAX_REQUEST_BYTES}`)
  const body = await text(incoming)
  verify(incoming.headers, body)
  const request: Request = JSON.parse(body)
  if (request.version !== 1) throw new Failure('BadRequest', 'this server speaks version 1')
  if (request.cluster.name !== options.cluster)
    throw new Failure('Refused', `this server is for cluster ${options.cluster}, not ${request.cluster.name}`)
  const action = ACTIONS.get(request.action)
  if (action === undefined) throw new Failure('NotImplemented', `there is no action ${request.action}`)
  return await action(request)
}

const server = options.tls ? https.createServer(options.tls) : http.createServer()
server.on('request', (incoming: http.IncomingMessage, response: http.ServerResponse) => {
  const send = (status: number, body: object) =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  handle(incoming).then(
    (body) => send(200, body),
    (error: Error) => {
      const code = error instanceof Failure ? error.code : 'Transient'
      if (code !== 'NotImplemented') log(`${code}: ${error.message}`)
      send(STATUS[code], { code, message: error.message })
    },
  )
})
server.listen(options.port, options.host, () => {
  log(`listening on ${options.tls ? 'https' : 'http'}://${options.host}:${(server.address() as AddressInfo).port}`)
})
