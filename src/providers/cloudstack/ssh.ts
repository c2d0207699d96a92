/** Runs a shell script on a VM, after verifying its host key. */

import { createHmac } from 'node:crypto'
import { isIP } from 'node:net'
import type { Client, ConnectConfig, ServerHostKeyAlgorithm } from 'ssh2'
import { errorMessage } from '../../base/error-message.ts'
import { ProviderError } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import type { CloudStackClient } from './client.ts'
import { FORWARDING_RULES, type Vm } from './responses.ts'

interface HostKey {
  readonly type: string
  /** The public key, in base64. */
  readonly key: string
}

const knownHostName = (host: string, port: number): string => (port === 22 ? host : `[${host}]:${port}`)

/**
 * Runs a script on a VM and resolves with its output. The script receives `args` as `$1`, `$2` and so on.
 * @throws ProviderError if the connection or the script fails
 */
export type RemoteShell = (vm: Vm, script: string, args: readonly string[]) => Promise<string>

const TIMEOUT_MS = 15_000
const MAX_OUTPUT_CHARS = 1 << 20
const ALGORITHMS: readonly ServerHostKeyAlgorithm[] = [
  'ssh-ed25519',
  'ecdsa-sha2-nistp256',
  'ecdsa-sha2-nistp384',
  'ecdsa-sha2-nistp521',
  'rsa-sha2-512',
  'rsa-sha2-256',
]

const defaultNic = ({ nic }: Vm) => nic.find(({ isdefault }) => isdefault)
const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`

export function addressOf(vm: Vm): string {
  const address = defaultNic(vm)?.ipaddress ?? ''
  if (isIP(address) !== 4) throw new ProviderError('Transient', `CloudStack reports no IPv4 address for ${vm.name}`)
  return address
}

export function requireSsh({ settings: { ssh } }: CloudStackClient) {
  if (ssh === undefined) throw new ProviderError('Refused', 'provider.cloudstack.ssh is not set')
  return ssh
}

/** Returns a function that runs scripts on these VMs. It connects through a VM's port forwarding rule if there is one. */
export async function remoteShell(cloud: CloudStackClient, vms: readonly Vm[]): Promise<RemoteShell> {
  const ssh = requireSsh(cloud)
  const secret = await cloud.secretKeys(ssh.secretRef.name)
  const networks = [...new Set(vms.map((vm) => defaultNic(vm)?.networkid))]
  const lists = await Promise.all(
    networks.map((networkid) => cloud.list(FORWARDING_RULES, { ...cloud.scope, networkid })),
  )
  const rules = lists.flat().filter((rule) => /^tcp$/i.test(rule.protocol) && Number(rule.privateport) === ssh.port)
  return async (vm, script, args) => {
    // Find the rule by the VM's ID. After a cluster has been scaled, its public ports do not follow the order of its VMs.
    const rule = rules.find(({ virtualmachineid }) => virtualmachineid === vm.id)
    const [host, port] = rule === undefined ? [addressOf(vm), ssh.port] : [rule.ipaddress, Number(rule.publicport)]
    const name = knownHostName(host, port)
    const keys = hostKeys(secret('known_hosts'), [name, vm.name])
    if (keys.length === 0)
      throw new ProviderError(
        'Refused',
        `known_hosts in Secret ${ssh.secretRef.name} lists neither ${name} nor ${vm.name}`,
      )
    const config = { host, port, username: ssh.user, privateKey: secret('ssh-privatekey') }
    return await run(`ssh ${name}`, config, keys, ['sh', '-c', script, 'kobe', ...args].map(quote).join(' '))
  }
}

async function run(title: string, config: ConnectConfig, keys: readonly HostKey[], command: string): Promise<string> {
  const client = new (await import('ssh2')).default.Client()
  // A host has keys of several types. Offer only the types that known_hosts lists for it, so that it presents a key that can be verified.
  const serverHostKey = ALGORITHMS.filter((name) =>
    keys.some(({ type }) => type === name.replace(/^rsa-.*/, 'ssh-rsa')),
  )
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const timer = setTimeout(() => reject(new Error(`no answer within ${TIMEOUT_MS / 1000} s`)), TIMEOUT_MS)
  let isImpostor = false
  const hostVerifier = (presented: Buffer): boolean => {
    isImpostor = !keys.some(({ key }) => key === presented.toString('base64'))
    return !isImpostor
  }
  try {
    client.on('error', reject).on('close', () => reject(new Error('the connection was closed')))
    client.on('ready', () => {
      exec(client, command).then(resolve, reject)
    })
    client.connect({ ...config, hostVerifier, algorithms: { serverHostKey } }).setNoDelay(true)
    return await promise
  } catch (cause) {
    if (isImpostor) throw new ProviderError('Refused', `${title}: the host key does not match known_hosts`)
    throw new ProviderError('Transient', `${title}: ${oneLine(errorMessage(cause))}`)
  } finally {
    clearTimeout(timer)
    client.destroy()
  }
}

function exec(client: Client, command: string): Promise<string> {
  return new Promise((resolve, reject) => {
    client.exec(command, (error, channel) => {
      if (error) return reject(error)
      const output = { stdout: '', stderr: '' }
      const collect = (stream: keyof typeof output) => (chunk: Buffer) => {
        output[stream] = (output[stream] + chunk).slice(-MAX_OUTPUT_CHARS)
      }
      channel.stderr.on('data', collect('stderr'))
      channel.on('data', collect('stdout')).on('error', reject)
      channel.on('close', (code: unknown) =>
        code === 0 ? resolve(output.stdout) : reject(new Error(`exit code ${code}: ${output.stderr}`)),
      )
    })
  })
}

/** Returns the keys that are listed under any of the names, except those marked `@revoked`. */
function hostKeys(knownHosts: string, names: readonly string[]): HostKey[] {
  const lines = knownHosts.split('\n').map((line) => line.trim().split(/\s+/))
  const revoked = new Set(lines.filter(([marker]) => marker === '@revoked').map((words) => words[3]))
  return lines.flatMap(([hosts = '', type = '', key = '']) => {
    const isListed = hosts.split(',').some((entry) => names.some((name) => matches(entry, name.toLowerCase())))
    return isListed && !hosts.startsWith('#') && !revoked.has(key) ? { type, key } : []
  })
}

/** Looks up hosts in OpenSSH's known_hosts format. Wildcards and certificate authorities never match. */
function matches(entry: string, name: string): boolean {
  if (!entry.startsWith('|1|')) return entry.toLowerCase() === name
  const [, , salt = '', hash] = entry.split('|')
  return createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest('base64') === hash
}
