/**
 * The entry point of the processes that stand in for etcd and kube-apiserver. Its arguments are those that
 * `stand-ins.ts` writes, followed by envtest's flags.
 */

import { appendFileSync, existsSync } from 'node:fs'
import { enableCompileCache } from 'node:module'
import { join } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { PACKAGE_ROOT } from '../../package-root.ts'
import { parseFlags } from './flags.ts'
import { LOG_FILE, type Report, Unsupported } from './setup.ts'

const WATCH_MS = 100

const [program, folder = '', setup = '', parent, ...args] = process.argv.slice(2)

const report: Report = (kind, message) => {
  const line = `${kind}: ${message.replaceAll('\n', ' ')}\n`
  appendFileSync(join(folder, LOG_FILE), line)
  process.stderr.write(line)
}

const isAbandoned = () => process.ppid !== Number(parent) || !existsSync(folder)

// The process exits at once, because every acknowledged write is already stored.
process.on('SIGTERM', () => process.exit(0))
process.on('uncaughtException', (error) => {
  if (!isAbandoned()) report(error instanceof Unsupported ? 'refused' : 'failed', errorMessage(error))
  process.exit(1)
})
// The process exits when its parent or its folder is gone. envtest gives each server its own process group, so neither
// Ctrl-C nor the end of a test would stop it.
setInterval(() => {
  if (isAbandoned()) process.exit(0)
}, WATCH_MS)

if (program === 'etcd') (await import('./etcd.ts')).serveEtcd(parseFlags(args), JSON.parse(setup), report)
else {
  enableCompileCache(join(PACKAGE_ROOT, 'node_modules', '.cache', 'kobe'))
  await (await import('./api-server.ts')).serveApi(parseFlags(args), JSON.parse(setup), report)
}
