/** Fills the members' compile cache, so that the first real member starts as fast as later ones. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startHost } from '../host-process.ts'

/** Fills the compile cache by starting one control plane in a temporary folder and destroying it. It is meant to run during setup. */
export async function warmMemberCache(compileCacheDir: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kobe-warm-'))
  try {
    const host = await startHost({
      stateDir: join(folder, 'member'),
      storage: 'sqlite',
      compileCacheDir,
      timeoutMs: 60_000,
    })
    await host.destroy()
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
