/** The archive for arm64, whose Node.js runs under QEMU. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { archiveName, buildArchive } from '../../../scripts/archive/build-archive.ts'
import { arm64Emulator } from '../../../scripts/assets/arm64-emulator.ts'
import { KOBE_VERSION as VERSION } from '../../../src/version.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

describe.runIf(needs('kubectl', 'own-network', 'arm64-emulator'))('on arm64', { timeout: 900_000 }, () => {
  test('--local runs a job', async () => {
    const user = createTestKobe()
    onTestFinished(() => user.dispose())
    await installPackage(user.dir)
    await shellOk(user, 'tar -czf kobe.tgz -C node_modules --exclude dist-client kobe')
    buildArchive(join(user.dir, 'kobe.tgz'), VERSION, 'linux-arm64', user.dir)
    const node = `kobe-${VERSION}/node/bin/node`
    await shellOk(user, `tar -xzf ${archiveName(VERSION, 'linux-arm64')}; mv ${node} arm64-node`)
    const emulated = `#!/bin/sh\nexec ${arm64Emulator()} ${user.dir}/arm64-node "$@"\n`
    writeFileSync(join(user.dir, node), emulated, { mode: 0o755 })
    expect(await shellOk(user, `${node} -p process.arch`)).toBe('arm64\n')
    const job = `kobe-${VERSION}/kobe with-lease --local -- kubectl create configmap on-arm`
    expect(await shellOk(user, job)).toBe('configmap/on-arm created\n')
  })
})
