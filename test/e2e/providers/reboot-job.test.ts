import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { renderRebootJob } from '../../../src/providers/reboot/reboot-job.ts'

/** Stands in for a node whose only program is /opt/restart. It runs nothing. */
const NSENTER = `#!/bin/sh
[ "$5" = /opt/restart ] || { echo "nsenter: can't execute '$5': No such file or directory"; exit 127; }
echo "$5" >"$HOME/asked"`

test.runIf(process.platform === 'linux')('the Job needs no program on the node but the restart command', () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-reboot-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'nsenter'), NSENTER, { mode: 0o755 })
  // The real one would write /dev/termination-log.
  writeFileSync(join(dir, 'tee'), '#!/bin/sh\ncat >&2', { mode: 0o755 })
  const bootID = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  const settings = { command: ['/opt/restart'], image: 'busybox', namespace: 'kube-system', timeout: '1h' }
  const node = { metadata: { name: 'node1', uid: '1', resourceVersion: '1' }, status: { nodeInfo: { bootID } } }
  const { command, args, env } = renderRebootJob(settings, node, Date.now()).spec.template.spec.containers[0]!
  const words = [...command.slice(1), ...args].map((word) => word.replaceAll('$$', '$'))
  const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]))
  execFileSync('/bin/sh', words, { env: { ...variables, HOME: dir, PATH: `${dir}:/usr/bin:/bin` } })
  expect(readFileSync(join(dir, 'asked'), 'utf8')).toBe('/opt/restart\n')
})
