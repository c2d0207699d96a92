/** A private PostgreSQL server for one test, from Debian's package `postgresql`. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import postgres from 'postgres'
import { findInitdb } from '../../scripts/assets/tools.ts'
import { eventually } from './run.ts'

const INITDB = findInitdb()
const NOBODY = 65_534

export interface TestPostgres {
  /** `host:port` */
  readonly address: string
  /** A superuser connection. */
  readonly sql: postgres.Sql
  stop(): Promise<void>
}

export async function startPostgres(): Promise<TestPostgres> {
  if (INITDB === undefined) throw new Error('PostgreSQL is not installed')
  const dir = mkdtempSync(join(tmpdir(), 'kobe-postgres-'))
  // PostgreSQL runs only as an unprivileged user.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined
  if (user !== undefined) chownSync(dir, user.uid, user.gid)
  writeFileSync(join(dir, 'password'), 'test')
  const auth = ['--username=postgres', '--pwfile=password', '--auth=scram-sha-256']
  execFileSync(INITDB, ['-D', 'data', '--no-sync', '--no-locale', ...auth], { ...user, cwd: dir })
  const probe = createServer().listen(0, '127.0.0.1')
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  const args = ['-D', 'data', '-F', '-k', dir, '-h', '127.0.0.1', '-p', String(port)]
  const server = spawn(join(dirname(INITDB), 'postgres'), args, { ...user, cwd: dir, stdio: 'ignore' })
  const exited = once(server, 'exit')
  const sql = postgres({ host: dir, port, user: 'postgres', password: 'test', max: 1 })
  await eventually('PostgreSQL answers', 60_000, () => sql`select 1`)
  return {
    address: `127.0.0.1:${port}`,
    sql,
    async stop() {
      await sql.end()
      server.kill('SIGINT')
      await exited
      rmSync(dir, { recursive: true })
    },
  }
}
