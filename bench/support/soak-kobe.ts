/** `kobe up --demo nodes` on disk, with Node's inspector open on loopback in each of its processes. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { memberFile } from '../../src/backends/embedded/records/member-record.ts'
import { hostFile } from '../../src/backends/embedded/shared/shared-protocol.ts'
import { createApi } from '../../src/client/api.ts'
import { createKubeClient } from '../../src/kube/client/kube-client.ts'
import { stateDirAt } from '../../src/operator/start/state-dir.ts'
import { createTestKobe } from '../../test/support/harness/kobe.ts'
import { NODE } from '../../test/support/run.ts'

/** Kobe passes neither flags nor variables on to the processes that it starts, but it starts them with `process.execPath`. */
const inspectedNode = (path: string): string => `#!/bin/sh
exec '${NODE}' --inspect=127.0.0.1:0 --inspect-publish-uid=stderr --import='data:text/javascript,process.execPath="${path}"' "$@"
`

export type SoakedKobe = Awaited<ReturnType<typeof startSoakedKobe>>

export async function startSoakedKobe(cleanup: AsyncDisposableStack) {
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-soak-')), (it) => rmSync(it, { recursive: true }))
  const node = join(folder, 'node')
  writeFileSync(node, inspectedNode(node), { mode: 0o700 })
  const kobe = cleanup.adopt(createTestKobe({ node }), (it) => it.dispose())
  const up = () => kobe.up(['--demo', 'nodes', '--no-pool'])
  let operator = await up()
  const dir = stateDirAt(kobe.stateDir)
  const { endpoint, token }: { endpoint: string; token: string } = JSON.parse(readFileSync(dir.clientFile, 'utf8'))
  return {
    stateDir: dir.path,
    api: createApi({ endpoint, token, source: dir.clientFile }),
    host: cleanup.adopt(createKubeClient({ kubeconfigPath: kobe.hostKubeconfig }), (it) => it.close()),
    operatorPid: () => operator.pid,
    /** What the processes that last have printed. `members` is the one that hosts the shared members. */
    outputs: () => ({
      operator: operator.output(),
      host: readFileSync(join(dir.host, memberFile.log), 'utf8'),
      members: readFileSync(join(dir.path, 'shared', hostFile.log), 'utf8'),
    }),
    /** SIGTERM stops the host and the members too. After SIGKILL, the next operator adopts them. */
    async restart(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
      operator.child.kill(signal)
      const code = await operator.exited
      if (signal === 'SIGTERM' && code !== 0) throw new Error(`kobe up exited with ${code}:\n${operator.output()}`)
      operator = await up()
    },
  }
}
