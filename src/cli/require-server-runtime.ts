import { UserError } from './user-error.ts'

/** Call before importing src/up: on an older Node the import itself fails (node:sqlite, undici). */
export function requireServerRuntime(command: string): void {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  if (major >= 24 || (major === 22 && minor >= 19)) return
  throw new UserError(`\`kobe ${command}\` needs Node.js 22.19+ or 24+; this is ${process.version}`, {
    fix: 'upgrade Node.js; client commands such as `kobe lease` work on this version',
  })
}
