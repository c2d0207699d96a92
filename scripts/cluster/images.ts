/** The images of a cluster. containerd unpacks them once into a store that each node starts with. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { digestOfFiles, sharedCache } from '../assets/cache.ts'

/** Older stores hold outdated images and are no longer useful. */
const KEPT_STORES = 3
const START_TIMEOUT_MS = 60_000

/** Returns the folder of the store with the images in these archives, creating it if needed. */
export async function imageStore(containers: string, archives: readonly string[]): Promise<string> {
  const stores = sharedCache('image-stores')
  const store = join(stores, digestOfFiles(archives))
  if (!existsSync(store)) {
    mkdirSync(stores, { recursive: true })
    const work = mkdtempSync(join(stores, 'new-'))
    try {
      await unpack({ programs: join(containers, 'usr', 'bin'), archives, work })
      // Another process may have finished first.
      if (!existsSync(store)) renameSync(join(work, 'store'), store)
    } finally {
      rmSync(work, { recursive: true, force: true })
    }
  }
  utimesSync(store, new Date(), new Date())
  removeOldStores(stores)
  return store
}

function removeOldStores(stores: string): void {
  const byAge = readdirSync(stores)
    .filter((name) => !name.startsWith('new-'))
    .map((name) => ({ path: join(stores, name), usedAt: statSync(join(stores, name)).mtimeMs }))
    .toSorted((a, b) => b.usedAt - a.usedAt)
  for (const { path } of byAge.slice(KEPT_STORES)) rmSync(path, { recursive: true, force: true })
}

interface UnpackInput {
  readonly programs: string
  readonly archives: readonly string[]
  readonly work: string
}

async function unpack({ programs, archives, work }: UnpackInput): Promise<void> {
  const settings = join(work, 'config.toml')
  const address = join(work, 'socket')
  writeFileSync(settings, 'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n')
  const folders = ['--root', join(work, 'store'), '--state', join(work, 'state'), '--address', address]
  // containerd exits with this process, however this process ends.
  const containerd = spawn(
    'setpriv',
    ['--pdeathsig', 'KILL', join(programs, 'containerd'), '--config', settings, ...folders],
    { stdio: 'ignore' },
  )
  const ctr = [join(programs, 'ctr'), '--address', address] as const
  try {
    await answers(containerd, () => spawnSync(ctr[0], [...ctr.slice(1), 'version']).status === 0)
    for (const archive of archives) {
      execFileSync(ctr[0], [...ctr.slice(1), '--namespace', 'k8s.io', 'images', 'import', archive], { stdio: 'pipe' })
    }
  } finally {
    const ended = new Promise((done) => containerd.once('exit', done))
    if (containerd.exitCode === null && containerd.kill()) await ended
  }
}

async function answers(containerd: ChildProcess, check: () => boolean): Promise<void> {
  const deadline = Date.now() + START_TIMEOUT_MS
  while (!check()) {
    if (containerd.exitCode !== null || Date.now() > deadline)
      throw new Error('containerd did not start to unpack images')
    await pause(100)
  }
}
