/** The disk of a virtual machine: Debian with systemd, containerd and a kubelet. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { moveOnce } from './conda.ts'
import { containersDir, ensureContainers } from './containers.ts'
import { ensureKubernetes, kubernetesDir } from './kubernetes.ts'

const SCRIPT = join(import.meta.dirname, 'virtual-machine.sh')

/** Holds `disk`, `kernel` and `initrd`, once they are built. */
export const virtualMachineDir = (): string => sharedCache(`vm-${hash('sha256', readFileSync(SCRIPT)).slice(0, 12)}`)

export function ensureVirtualMachine(): unknown {
  const missing = [ensureKubernetes(), ensureContainers()].find((result) => typeof result !== 'string')
  if (missing !== undefined || existsSync(virtualMachineDir())) return missing
  console.error('Building the disk of a virtual machine ...')
  using work = mkdtempDisposableSync(`${virtualMachineDir()}-`)
  const env = { ...process.env, KOBE_KUBERNETES: kubernetesDir(), KOBE_CONTAINERS: containersDir() }
  execFileSync('bash', [SCRIPT], { cwd: work.path, env, stdio: ['ignore', 2, 2] })
  return moveOnce(join(work.path, 'machine'), virtualMachineDir())
}

/** Holds the files of Debian's package of Docker, which a test copies into the machine. */
export const machineDockerDir = (): string => sharedCache('vm-docker')
