/**
 * Runs the link, the helper process of a member in a container. Its arguments are the member's folder, the mode
 * (`attached` or `detached`) and the launch ID. It runs the engine's client, sends the node its code and settings, and
 * forwards a loopback port to the API server. The container stops when this process does.
 */

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { type ClientHttp2Session, connect } from 'node:http2'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { Readable, type Writable } from 'node:stream'
import { engineDiskFullMessage, NO_SPACE, NODE_DISK_MIB } from '../../../api/member-messages.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { tarOf } from '../../../net/tar.ts'
import { PACKAGE_ROOT } from '../../../package-root.ts'
import { causeIn, commandOf, remoteAddress } from '../container-engine/engine.ts'
import { hasMysqlProfile } from '../container-engine/examine-engine.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { openMemberFolder, readTextIfThere } from '../records/member-folder.ts'
import { memberFile, NODE_CONTAINER } from '../records/member-record.ts'
import type { NodeStart } from '../records/node-link.ts'
import {
  AWAITED_HEADER,
  duplexOf,
  joinStreams,
  LINK_OPTIONS,
  MAX_SILENCE_SECONDS,
  WAITING_FOR,
  watchSilence,
  widenWindow,
} from '../records/node-link.ts'
import { freeVolumeMib, labelsOf, nodeOf, removeContainers, runArguments } from './node-container.ts'
import { registryFiles } from './registry-files.ts'

const CHECK_EVERY_MS = 2_000
/** How long a container gets to exit after its stdin is closed, before it is removed by force. */
const EXIT_GRACE_MS = 5_000

type Client = ChildProcessByStdio<Writable, Readable, null>

const [path = '', mode, launchId] = process.argv.slice(2)
const folder = openMemberFolder(path)
const isAttached = mode === 'attached'

/** Prints the error and exits. The container runner shows the last line of this process's log as the cause. */
function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error)}\n`)
  process.exit(1)
}

async function ownRecord(): Promise<LaunchedRecord | undefined> {
  const record = await folder.readRecord()
  return record?.launch && record.launch.id === launchId ? { ...record, launch: record.launch } : undefined
}

/** The exit code of the start script after one of the node's programs has ended. A container that is removed has another. */
const FAILED_IN_CONTAINER = 1

/**
 * Adds a last line to the log if the engine's disk is too small for a cluster. The programs in the container often do
 * not say so: etcd, for one, ends with "failed to create WAL".
 */
async function noteFullDisk(record: LaunchedRecord): Promise<void> {
  const cause = causeIn((await readTextIfThere(join(path, memberFile.log))) ?? '')
  const needed = NODE_DISK_MIB * (1 + (nodeOf(record).upstream?.workers ?? 0))
  // Any other failure of the measurement is dropped, because the log already ends with the container's own cause.
  const free = await freeVolumeMib(record).catch((error: unknown) => (NO_SPACE.test(errorMessage(error)) ? 0 : needed))
  const figures = `it has ${free} MiB free, and this cluster needs about ${needed} MiB besides its images`
  if (free < needed) process.stderr.write(`${engineDiskFullMessage(`${figures} (${cause})`)}\n`)
}

function startClient(record: LaunchedRecord): Client {
  const { engine } = nodeOf(record)
  const client = spawn(...commandOf(engine, runArguments(record)), { stdio: ['pipe', 'pipe', 'inherit'] })
  client.on('exit', async (code) => {
    if (code === FAILED_IN_CONTAINER) await noteFullDisk(record)
    process.exit(code ?? 1)
  })
  process.on('exit', () => client.kill('SIGKILL'))
  const end = (): void => {
    client.stdin.destroy()
  }
  // A write error is not reported. It means that the container has exited, and the engine's client then prints the cause.
  client.stdin
    .on('error', end)
    .once('close', () => setTimeout(() => removeContainers(engine, labelsOf(record)).catch(fail), EXIT_GRACE_MS))
  process.on('SIGTERM', end)
  if (isAttached) process.stdin.on('close', end).resume()
  // The container is stopped once the member's record is gone or names another launch. A read error is ignored, so that
  // a passing failure does not destroy the cluster.
  setInterval(
    () =>
      ownRecord().then(
        (current) => current ?? end(),
        () => undefined,
      ),
    CHECK_EVERY_MS,
  )
  return client
}

async function forward(session: ClientHttp2Session): Promise<number> {
  const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => {
    if (session.closed || session.destroyed) {
      socket.destroy()
      return
    }
    const stream = session.request({ ':method': 'CONNECT', ':authority': `localhost:${NODE_CONTAINER.apiPort}` })
    joinStreams(socket, stream)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

const announceAwaited = (what: string): boolean => process.stdout.write(`${WAITING_FOR}${what}\n`)

async function main(): Promise<void> {
  const record = (await ownRecord()) ?? fail("the member's folder is gone")
  announceAwaited(`${nodeOf(record).engine.name} to start the container`)
  const { stdin, stdout } = startClient(record)
  const names = globSync(['package.json', 'dist/**/*.*'], { cwd: PACKAGE_ROOT }).filter(
    (name) => !/\.(map|d\.ts)$/.test(name),
  )
  const code: Buffer[] = await Readable.from(tarOf(PACKAGE_ROOT, names)).toArray()
  stdin.write(`${code.reduce((sum, { length }) => sum + length, 0)}\n`)
  for (const chunk of code) stdin.write(chunk)
  const session = connect('http://node', {
    ...LINK_OPTIONS,
    createConnection: () => duplexOf(stdout, stdin),
  })
  const end = (): Writable => stdin.destroy()
  session.on('error', end).on('connect', widenWindow)
  const node = nodeOf(record)
  const start: NodeStart = {
    record,
    pki: await folder.readPki(),
    files: registryFiles(node),
    isAttached,
    hasMysqlProfile: !remoteAddress(node.engine) && hasMysqlProfile(),
  }
  const port = await forward(session)
  if (session.destroyed) return
  const request = session.request({ ':method': 'POST' }).on('error', end)
  request.on('headers', (headers) => announceAwaited(String(headers[AWAITED_HEADER])))
  request.end(JSON.stringify(start)).on('response', () => {
    process.stdout.write(`${port}\n`)
    if (isAttached) watchSilence(session, stdout, () => fail(`the engine has been silent for ${MAX_SILENCE_SECONDS} s`))
  })
}

process.on('uncaughtException', fail)
main().catch(fail)
