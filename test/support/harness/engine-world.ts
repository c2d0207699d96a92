/** The built package beside a Docker or Podman of the test's own. Every command runs inside that engine's machine. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startEngineMachine } from '../../../scripts/engine/engines.ts'
import type { EngineName } from '../../../src/container-engine/engine.ts'
import { ok, run, until } from '../run.ts'
import { followGuide } from './follow-guide.ts'
import { blocksOf } from './manual.ts'

export const ENGINES = ['docker', 'podman'] as const
export const UP = 'kobe up --detach --http-port 0 --https-port 0'
const LIMIT = { timeoutMs: 170_000 }

export type EngineWorld = Awaited<ReturnType<typeof startEngineWorld>>

export async function startEngineWorld(engine: EngineName, folders?: readonly string[]) {
  const machine = await startEngineMachine(engine, folders)
  const shell = (script: string): string[] => machine.enter('bash', '-ec', script)
  const sh = async (script: string): Promise<string> => (await ok('bash', shell(script), LIMIT)).trim()
  return {
    ...machine,
    sh,
    /** Like `sh`, but returns the exit code instead of throwing. */
    attempt: (script: string) => run('bash', shell(script), LIMIT),
    untilPrints: (script: string, text: string) =>
      until(`\`${script}\` prints ${text}`, async () => (await sh(script)).includes(text), 90_000),
    write: (name: string, text: string): void => writeFileSync(join(machine.work, name), text),
    /** Builds a web server on port 8080 whose page has this text. */
    build: (tag: string, text: string) =>
      sh(`cd $(mktemp -d); echo ${text} > index.html
        printf 'FROM busybox:1.35\\nCOPY index.html /www/\\nSTOPSIGNAL SIGKILL\\nCMD ["httpd","-f","-p","8080","-h","/www"]' > Dockerfile
        ${engine} build --quiet --tag ${tag} .`),
    restartDocker: (flags: string) =>
      sh(`kill $(cat /run/docker.pid); while [ -e /run/docker.pid ]; do sleep 0.1; done
        dockerd --host unix:///run/docker.sock ${flags} &>/var/log/docker.log &
        until docker version &>/dev/null; do kill -0 $! || { tail /var/log/docker.log; exit 1; }; sleep 0.1; done`),
    /** All containers, volumes and networks. */
    inventory: () => sh(`${engine} ps --all --quiet; ${engine} volume ls --quiet; ${engine} network ls --quiet`),
    follow(page: string, ...variables: string[]): Promise<void> {
      const blocks = blocksOf(page).map((block) => ({
        ...block,
        lines: block.lines.map((line) => line.replace(/^docker /, `${engine} `)),
      }))
      return followGuide(blocks, { cwd: machine.work, ...LIMIT }, (program, args, options) =>
        run('bash', machine.enter('env', ...variables, program, ...args), options),
      )
    },
  }
}
