/** The PATH holds only a script, so no engine of this machine is reached. The release tests use real engines. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { release, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { findSuitableEngine } from './suitable-engine.ts'

const LINUX = 'linux/x64'
let bin: string

beforeEach(() => {
  bin = mkdtempSync(join(tmpdir(), 'kobe-bin-'))
  vi.stubEnv('PATH', bin)
  vi.stubEnv('KOBE_CONTAINER_ENGINE', '')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(bin, { recursive: true })
})

function installDocker({ host = 'unix:///none', info = `${release()} Debian [name=seccomp]` }): void {
  const script = `#!/bin/sh\ncase "$*" in context*) echo '${host}' ;; *' info '*) echo '${info}' ;; esac`
  writeFileSync(join(bin, 'docker'), script, { mode: 0o755 })
}

test('a local Docker is recorded with its socket', async () => {
  installDocker({})
  expect(await findSuitableEngine(LINUX)).toEqual({ name: 'docker', host: 'unix:///none' })
})

test.each([
  ['remote', { host: 'ssh://build.invalid' }],
  ['remote', { info: '1.0-other Debian []' }],
  ['rootless', { info: `${release()} Debian [name=seccomp name=rootless]` }],
])('a %s Docker is refused: %j', async (why, answers) => {
  installDocker(answers)
  await expect(findSuitableEngine(LINUX)).rejects.toThrow(why)
})

test('another system, a missing engine and an unknown one are refused', async () => {
  await expect(findSuitableEngine('darwin/arm64')).rejects.toThrow('needs Linux on amd64')
  await expect(findSuitableEngine(LINUX)).rejects.toThrow('there is no docker or podman on the PATH')
  vi.stubEnv('KOBE_CONTAINER_ENGINE', 'rkt')
  await expect(findSuitableEngine(LINUX)).rejects.toThrow('use docker or podman')
})
