/** A private PostgreSQL server for one test, from Debian's package `postgresql`. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import postgres from 'postgres'
import { findInitdb } from '../../../scripts/assets/tools.ts'
import { createPki } from '../../../src/pki/index.ts'
import { eventually } from '../run.ts'
import { freePorts } from './real-pair.ts'

const INITDB = findInitdb()
const NOBODY = 65_534

export interface TestPostgres {
  /** `host:port` */
  readonly address: string
  /** A superuser connection. */
  readonly sql: postgres.Sql
  /** The CA of its certificate, and that CA's key. */
  readonly ca: { readonly cert: string; readonly key: string }
  stop(): Promise<void>
}

/** `rules` come first in pg_hba.conf. Without `tls`, the server offers none. */
export async function startPostgres({ tls = false, rules = [] as readonly string[] } = {}): Promise<TestPostgres> {
  if (INITDB === undefined) throw new Error('PostgreSQL is not installed')
  const dir = mkdtempSync(join(tmpdir(), 'kobe-postgres-'))
  // PostgreSQL runs only as an unprivileged user.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined
  if (user !== undefined) chownSync(dir, user.uid, user.gid)
  writeFileSync(join(dir, 'password'), 'test')
  const auth = ['--username=postgres', '--pwfile=password', '--auth=scram-sha-256']
  execFileSync(INITDB, ['-D', 'data', '--no-sync', '--no-locale', ...auth], { ...user, cwd: dir })
  const pki = await createPki({ hosts: [] })
  const hba = [...rules, readFileSync(join(dir, 'data', 'pg_hba.conf'), 'utf8')].join('\n')
  for (const [name, text] of Object.entries({
    'server.crt': pki.servingCert,
    'server.key': pki.servingKey,
    'pg_hba.conf': hba,
  })) {
    writeFileSync(join(dir, 'data', name), text, { mode: 0o600 })
    if (user !== undefined) chownSync(join(dir, 'data', name), user.uid, user.gid)
  }
  const [port] = await freePorts()
  const args = ['-D', 'data', '-F', '-k', dir, '-h', '127.0.0.1', '-p', String(port), '-c', `ssl=${tls}`]
  const server = spawn(join(dirname(INITDB), 'postgres'), args, { ...user, cwd: dir, stdio: 'ignore' })
  const exited = once(server, 'exit')
  const sql = postgres({ host: dir, port, user: 'postgres', password: 'test', max: 1 })
  await eventually('PostgreSQL answers', 60_000, () => sql`select 1`)
  return {
    address: `127.0.0.1:${port}`,
    sql,
    ca: { cert: pki.caCert, key: pki.caKey },
    async stop() {
      await sql.end()
      server.kill('SIGINT')
      await exited
      rmSync(dir, { recursive: true })
    },
  }
}
