/**
 * A Debian machine under QEMU's software emulation. It is the only machine that tests really restart. It reaches this machine's
 * loopback as 10.0.2.2, so it starts only in a network namespace that has nothing else.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { virtualMachineDir } from '../../../scripts/assets/virtual-machine.ts'
import { eventually, start } from '../run.ts'
import { freePorts } from './real-pair.ts'

export const VM_STEP_MS = 900_000
export const OUTER_LOOPBACK = '10.0.2.2'

/**
 * QEMU reuses translated code only at the same address, so address randomization makes it translate each new process again.
 * The kernel must also keep the TSC after a stall, because reading any other clock is an emulated device access.
 */
const FASTER_EMULATION = 'norandmaps tsc=reliable init_on_alloc=0 mitigations=off'

/**
 * Emulated programs run many times slower than real ones, and would reach their own timeouts. A kernel that takes its TSC for an
 * 8 GHz one has a clock that runs two to four times slower.
 */
const SLOW_CLOCK = 'tsc_early_khz=8000000'

interface MachineOptions {
  /** Further options of QEMU. */
  readonly hardware?: readonly string[]
  /** Only for a machine that shares no timestamps with programs outside of it. */
  readonly hasSlowClock?: boolean
}

export type VirtualMachine = Awaited<ReturnType<typeof startVirtualMachine>>

export async function startVirtualMachine(
  cleanup: AsyncDisposableStack,
  { hardware = [], hasSlowClock }: MachineOptions = {},
) {
  if (Object.keys(networkInterfaces()).join() !== 'lo') throw new Error("the test must declare needs('own-network')")
  const [port] = await freePorts()
  const file = (name: string) => join(virtualMachineDir(), name)
  const qemu = start('qemu-system-x86_64', [
    ...['-accel', 'tcg', '-cpu', 'Nehalem', '-m', '3G', '-nographic', '-nodefaults', '-serial', 'stdio'],
    ...['-kernel', file('kernel'), '-initrd', file('initrd')],
    ...['-append', `root=/dev/vda rw console=ttyS0 quiet ${FASTER_EMULATION} ${hasSlowClock ? SLOW_CLOCK : ''}`],
    ...['-drive', `file=${file('disk')},format=raw,if=virtio,snapshot=on`],
    ...['-nic', `user,model=virtio,hostfwd=tcp:127.0.0.1:${port}-10.0.2.15:2000`],
    ...hardware,
  ])
  cleanup.defer(async () => {
    qemu.child.kill('SIGKILL')
    await qemu.exited
  })

  /** Runs a script as root in the machine, and returns its output. */
  async function shell(script: string, timeoutMs = VM_STEP_MS): Promise<string> {
    const socket = connect({ port, host: '127.0.0.1', signal: AbortSignal.timeout(timeoutMs) })
    await once(socket, 'connect')
    socket.write(`(set -e\n${script}\n) </dev/null 2>&1; echo "exit $?"; exit\n`)
    const output = await text(socket)
    if (!output.endsWith('exit 0\n'))
      throw new Error(`${script}\n${output}\nThe console:\n${qemu.output().slice(-2000)}`)
    return output.slice(0, -'exit 0\n'.length).trim()
  }

  const bootId = () =>
    eventually('the machine has booted', VM_STEP_MS, () => shell('cat /proc/sys/kernel/random/boot_id', 20_000))
  await bootId()
  return { shell, bootId }
}
