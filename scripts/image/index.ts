/** `npm run image`: builds the Dockerfile without a container engine. */
import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { KOBE_VERSION } from '../../src/version.ts'
import { buildImage } from './build-image.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const OPTIONS = {
  base: { type: 'string' },
  tag: { type: 'string', default: `localhost/kobe:${KOBE_VERSION}` },
  output: { type: 'string', default: '.cache/image/kobe.tar' },
  help: { type: 'boolean', short: 'h' },
} as const

const HELP = `Builds the Dockerfile without a container engine. Needs Linux, root and micromamba.

  --base IMAGE     a base with Node.js 26 and npm (default: one packed from this machine, for tests)
  --tag NAME       default: ${OPTIONS.tag.default}
  --output FILE    the archive, in the format of \`docker save\` (default: ${OPTIONS.output.default})`

try {
  const { base, tag, output, help } = parseArgs({ options: OPTIONS }).values
  if (help) console.log(HELP)
  else {
    buildImage({ context: ROOT, base, tag, archive: resolve(output) })
    console.log(`${tag} is in ${output}: ${Math.round(statSync(output).size / 1e6)} MB, uncompressed`)
  }
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
