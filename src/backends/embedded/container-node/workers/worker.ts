/**
 * Runs a worker node as a runc container inside the member's container. The worker's root folder is kept across
 * reboots, and its network is created anew at each boot.
 */

import { execFile, spawn } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { text as streamText } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Power, PowerVerb } from '../../../../api/node-api.ts'
import { createKeyedQueue } from '../../../../base/keyed-queue.ts'
import type { Machine } from '../cluster.ts'
import { DRILL_ADDRESS } from './drills.ts'
import { runcSpec } from './runc-spec.ts'

const run = promisify(execFile)

const POLL_MS = 20

interface Boot {
  readonly id: string
  /** Resolves when the worker stops, with the last error line of its start script or of runc. */
  readonly ended: Promise<string>
}

export class Worker {
  readonly #machine: Machine
  readonly #controlAddress: string
  readonly #onCrash: (cause: string) => void
  readonly #switches = createKeyedQueue()
  #boot: Boot | undefined

  constructor(machine: Machine, controlAddress: string, onCrash: (cause: string) => void) {
    this.#machine = machine
    this.#controlAddress = controlAddress
    this.#onCrash = onCrash
  }

  /** The path of the running worker's root folder, including its own mounts, or undefined while the worker is off. */
  get liveRoot(): string | undefined {
    return this.#boot && existsSync(this.#path('pid')) ? `/proc/${this.#pid()}/root` : undefined
  }

  /** The ID of the running worker's boot, or undefined while the worker is off. */
  get bootId(): string | undefined {
    return this.#boot?.id
  }

  /** Creates the worker's root folder and boots the worker. */
  async install(): Promise<void> {
    const { name, root, settings, address, podRange } = this.#machine
    for (const folder of ['var/log', 'var/lib', 'tmp']) mkdirSync(join(root, folder), { recursive: true })
    chmodSync(join(root, 'tmp'), 0o1777)
    mkdirSync(settings, { recursive: true, mode: 0o700 })
    await run('cp', [
      '--archive',
      '--parents',
      ...['/etc', '/bin', '/sbin', '/lib', '/lib64', '/var/run'].filter(existsSync),
      root,
    ])
    const files = {
      hostname: name,
      'machine-id': randomBytes(16).toString('hex'),
      'resolv.conf': `nameserver ${this.#controlAddress}`,
    }
    for (const [file, text] of Object.entries(files)) writeFileSync(join(root, 'etc', file), `${text}\n`)
    // While the worker is off, its own routes are gone, and packets for it or its pods would leave the container by the
    // default route. These routes reject such packets; their high metric lets the worker's own routes win while it
    // runs.
    await ip([address, podRange].map((range) => `route add unreachable ${range} metric 1000`))
    await this.switch('start')
  }

  switch(verb: PowerVerb): Promise<Power> {
    return this.#switches.run('power', async () => {
      if (verb !== 'start') await this.#stop()
      if (verb !== 'stop' && this.#boot === undefined) await this.#start()
      return { bootId: this.#boot?.id }
    })
  }

  #path(name: string): string {
    return join(dirname(this.#machine.root), name)
  }

  #pid(): number {
    return Number(readFileSync(this.#path('pid'), 'utf8'))
  }

  async #start(): Promise<void> {
    const id = randomUUID()
    await unplug(this.#machine)
    await plug(this.#machine, this.#controlAddress)
    rmSync(this.#path('pid'), { force: true })
    writeFileSync(this.#path('config.json'), JSON.stringify(runcSpec(this.#machine, id)))
    const runc = spawn('runc', ['run', '--pid-file=pid', this.#machine.name], {
      cwd: this.#path(''),
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    const ended = Promise.all([streamText(runc.stderr), once(runc, 'exit')]).then(([errors]) => {
      const cause = errors.trim().split('\n').at(-1) || 'its first process was stopped'
      if (this.#boot?.id === id) this.#onCrash(cause)
      this.#boot = undefined
      return cause
    })
    this.#boot = { id, ended }
    while (this.liveRoot === undefined) {
      const cause = await Promise.race([ended, pause(POLL_MS)])
      if (cause !== undefined) throw new Error(cause)
    }
  }

  /** Stops the worker as a power cut would. When the first process of a PID namespace is killed, the kernel kills all others in it. */
  async #stop(): Promise<void> {
    const boot = this.#boot
    this.#boot = undefined
    if (boot !== undefined) process.kill(this.#pid(), 'SIGKILL')
    await unplug(this.#machine)
    await boot?.ended
  }
}

async function ip(commands: readonly string[], ...options: string[]): Promise<void> {
  const running = run('ip', [...options, '-batch', '-'])
  running.child.stdin?.end(commands.map((line) => `${line}\n`).join(''))
  await running
}

/**
 * Connects a worker to the control node. The control node's end of the link has that node's own address, so that an
 * `ipBlock` with the address in its Node object matches the API server's calls to the worker's pods.
 */
async function plug({ name, address, podRange }: Machine, gateway: string): Promise<void> {
  const mtu = Number(readFileSync('/sys/class/net/eth0/mtu', 'utf8'))
  await ip([
    `netns add ${name}`,
    `link add ${name} mtu ${mtu} up type veth peer name eth0 mtu ${mtu} netns ${name}`,
    `address add ${gateway}/32 dev ${name}`,
    `address replace ${DRILL_ADDRESS}/32 dev lo`,
    `route add ${address} dev ${name}`,
    `route add ${podRange} via ${address} dev ${name}`,
  ])
  const inside = [
    'link set lo up',
    'link set eth0 up',
    `address add ${address}/32 dev eth0`,
    `route add default via ${gateway} dev eth0 onlink`,
  ]
  await ip(inside, '-netns', name)
}

/**
 * Removes a worker's network. The veth link is deleted first, because closing connections keep a deleted network
 * namespace alive for a while.
 */
async function unplug({ name }: Machine): Promise<void> {
  if (existsSync(`/sys/class/net/${name}`)) await ip([`link delete ${name}`])
  if (existsSync(`/run/netns/${name}`)) await ip([`netns delete ${name}`])
}
