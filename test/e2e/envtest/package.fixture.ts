/** One test package. Its arguments are further flags of the API server. With HANG set, it never ends. */
import { equal } from 'node:assert/strict'
import { startEnvironment } from './environment.ts'

await using environment = await startEnvironment(process.env, process.argv.slice(2))
// Packages that shared a server would collide here.
equal((await environment.admin('POST', '/api/v1/namespaces', { metadata: { name: 'test' } })).status, 201)
process.stdout.write(`ok ${process.pid}\n`)
if (process.env['HANG']) await new Promise(() => setInterval(() => undefined, 60_000))
