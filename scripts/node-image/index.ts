/** Prints the path of the node image's archive, after building it if necessary. A clone runs this at its first use of `--containers`. */
import { errorMessage } from '../../src/base/error-message.ts'
import { ensureNodeImage } from './build-node-image.ts'

try {
  console.log(ensureNodeImage())
} catch (error) {
  console.error(errorMessage(error))
  process.exitCode = 1
}
