/** npm's hook after `npm pack`: removes the scripts from the tarball, so that it installs without a warning. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { removeScripts } from './bundle/remove-scripts.ts'

const {
  INIT_CWD = '',
  npm_command,
  npm_config_dry_run,
  npm_config_pack_destination = '',
  npm_package_version,
} = process.env
const tarball = resolve(INIT_CWD, npm_config_pack_destination, `kobe-${npm_package_version}.tgz`)

// `npm publish` and a dry run call this hook too, but write no file.
if (npm_command === 'pack' && npm_config_dry_run !== 'true') {
  // npm does not pass on a destination that comes from an `.npmrc`.
  if (!existsSync(tarball)) console.error(`${tarball} was not found, so the tarball keeps a script that npm warns of.`)
  else {
    await removeScripts(tarball)
    console.error(`Removed the clone's scripts from ${tarball}. The checksums that npm prints are from before that.`)
  }
}
