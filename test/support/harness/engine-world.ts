/** The built package beside a Docker or Podman of the test's own. Every command runs inside that engine's machine. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startEngineMachine } from '../../../scripts/engine/engines.ts'
import type { EngineName } from '../../../src/backends/embedded/container-engine/engine.ts'
import { ok, run, until } from '../run.ts'
import { followGuide } from './follow-guide.ts'
import { type Block, blocksOf } from './manual.ts'

export const ENGINES = ['docker', 'podman'] as const
export const UP = 'kobe up --detach --http-port 0 --https-port 0'
const LIMIT = { timeoutMs: 170_000 }

/**
 * A seccomp filter for amd64 under which `socket(AF_NETLINK, _, NETLINK_NETFILTER)` fails with EPROTONOSUPPORT, as on a kernel without
 * nftables. Each instruction has an operation, the instructions to skip if it is true and if it is false, and a value.
 */
function filterWithoutNftables(): Buffer {
  const load = (offset: number) => [0x20, 0, 0, offset] as const
  const skipUnless = (value: number, skipped: number) => [0x15, 0, skipped, value] as const
  const answer = (value: number) => [0x06, 0, 0, value] as const
  const offsets = { call: 0, family: 16, protocol: 32 }
  const values = { socket: 41, netlink: 16, netfilter: 12, unsupported: 0x5_0000 | 93, allowed: 0x7fff_0000 }
  const program = [
    load(offsets.call),
    skipUnless(values.socket, 5),
    load(offsets.family),
    skipUnless(values.netlink, 3),
    load(offsets.protocol),
    skipUnless(values.netfilter, 1),
    answer(values.unsupported),
    answer(values.allowed),
  ]
  const words = program.flatMap(([code, ifTrue, ifFalse, value]) => [code | (ifTrue << 16) | (ifFalse << 24), value])
  return Buffer.from(Uint32Array.from(words).buffer)
}

export type EngineWorld = Awaited<ReturnType<typeof startEngineWorld>>

export async function startEngineWorld(engine: EngineName, folders?: readonly string[]) {
  const machine = await startEngineMachine(engine, folders)
  const shell = (script: string): string[] => machine.enter('bash', '-ec', script)
  const sh = async (script: string, limit = LIMIT): Promise<string> => (await ok('bash', shell(script), limit)).trim()
  /** `launcher` is a command that runs the daemon. */
  const restartDocker = (flags: string, launcher = '') =>
    sh(`kill $(cat /run/docker.pid); while [ -e /run/docker.pid ]; do sleep 0.1; done
      ${launcher} dockerd --host unix:///run/docker.sock ${flags} &>/var/log/docker.log &
      until docker version &>/dev/null; do kill -0 $! || { tail /var/log/docker.log; exit 1; }; sleep 0.1; done`)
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
    restartDocker,
    /** The new store is empty. */
    async useContainerdStore(): Promise<void> {
      await sh(`mkdir -p /etc/docker; echo '{"features": {"containerd-snapshotter": true}}' > /etc/docker/daemon.json`)
      await restartDocker('')
    },
    /** Docker and all its containers inherit the filter, and the kernel stays as it is. */
    async withholdNftables(): Promise<void> {
      writeFileSync(join(machine.work, 'no-nftables.bpf'), filterWithoutNftables())
      await sh('for name in /usr/bin/ip{,6}tables{,-save,-restore}; do ln -sf ../sbin/xtables-legacy-multi $name; done')
      await restartDocker('', 'setpriv --seccomp-filter /work/no-nftables.bpf')
    },
    /** Returns the assignment of a PATH on which this script comes before the machine's program. */
    shadow(program: string, script: string): string {
      mkdirSync(join(machine.work, 'shadows', program), { recursive: true })
      writeFileSync(join(machine.work, 'shadows', program, program), `#!/bin/bash\n${script}\n`, { mode: 0o755 })
      return `PATH=/work/shadows/${program}:$PATH`
    },
    /** All containers, volumes and networks. */
    inventory: () => sh(`${engine} ps --all --quiet; ${engine} volume ls --quiet; ${engine} network ls --quiet`),
    /** Runs a whole page, or the given blocks of one. */
    follow(guide: string | readonly Block[], ...variables: string[]): Promise<void> {
      const blocks = (typeof guide === 'string' ? blocksOf(guide) : guide).map((block) => ({
        ...block,
        lines: block.lines.map((line) => line.replace(/^docker /, `${engine} `)),
      }))
      return followGuide(blocks, { cwd: machine.work, ...LIMIT }, (program, args, options) =>
        run('bash', machine.enter('env', ...variables, program, ...args), options),
      )
    },
  }
}
