/** `npm run engine -- docker|podman [COMMAND...]`: a shell in a machine with that engine and the built package. It ends with the shell. */
import { spawnSync } from 'node:child_process'
import { isEngineName } from '../../src/backends/embedded/container-engine/engine.ts'
import { ensureEngine, startEngineMachine } from './engines.ts'

const [engine = '', ...command] = process.argv.slice(2)
if (isEngineName(engine)) {
  ensureEngine(engine)
  await using machine = await startEngineMachine(engine)
  console.error(
    `Its /work is ${machine.work}. To enter it from another terminal: bash ${machine.enter('bash').join(' ')}`,
  )
  const { status } = spawnSync('bash', machine.enter(...(command.length > 0 ? command : ['bash'])), {
    stdio: 'inherit',
  })
  process.exitCode = status ?? 1
} else {
  console.error('Usage: npm run engine -- docker|podman [COMMAND...]')
  process.exitCode = 2
}
