/**
 * Builds the runc configuration of a worker node. A worker has its own Linux namespaces. It gets the capabilities, the
 * devices and the `/usr` of the member's container.
 */

import { lstatSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine } from '../cluster.ts'

/** The names of the Linux capabilities, in the order of their bit numbers. */
const CAPABILITIES =
  `CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE
  NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE
  SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM
  BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE`.split(/\s+/)

/** Returns the capabilities that this container has. runc fails if it is asked for a capability that the engine has withheld. */
function ownCapabilities(): string[] {
  const bits = BigInt(`0x${/CapBnd:\s*(\w+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]}`)
  return CAPABILITIES.filter((_, bit) => (bits >> BigInt(bit)) & 1n).map((name) => `CAP_${name}`)
}

/** The paths in `/dev` that are not passed to a worker, because each container has its own terminals and shared memory. */
const OWN_IN_DEV = new Set(['/dev/console', '/dev/ptmx', '/dev/pts', '/dev/shm', '/dev/mqueue'])

/**
 * Lists the devices under `path` for a worker. Only `OWN_IN_DEV` is left out, because a privileged pod sees only the
 * devices that its node has. The kubelet also needs `/dev/kmsg`, where it learns of OOM kills.
 */
function devicesAt(path: string): object[] {
  if (OWN_IN_DEV.has(path)) return []
  const stats = lstatSync(path)
  if (stats.isDirectory()) return readdirSync(path).flatMap((name) => devicesAt(join(path, name)))
  if (!stats.isCharacterDevice() && !stats.isBlockDevice()) return []
  const { rdev, mode, uid, gid } = stats
  // Linux stores the 12 bits of the major number between the lowest 8 bits of the minor number and its other 12.
  const major = (rdev >>> 8) & 0xfff
  const minor = (rdev & 0xff) | ((rdev >>> 12) & 0xfff00)
  return [{ path, type: stats.isBlockDevice() ? 'b' : 'c', major, minor, fileMode: mode & 0o777, uid, gid }]
}

const fresh = (type: string, destination: string, ...options: string[]): object => ({
  type,
  source: type,
  destination,
  options,
})
const readOnly = (source: string, destination: string): object => ({
  type: 'bind',
  source,
  destination,
  options: ['bind', 'ro'],
})

export function runcSpec({ name, index, root, settings }: Machine, bootId: string): object {
  const all = ownCapabilities()
  // The worker inherits the container's environment, which contains the proxy settings for image pulls.
  const inherited = readFileSync('/proc/self/environ', 'utf8').split('\0').filter(Boolean)
  return {
    ociVersion: '1.0.2',
    hostname: name,
    root: { path: root },
    process: {
      args: ['/usr/bin/start.sh', `${index}`],
      cwd: '/',
      env: [...inherited, `BOOT_ID=${bootId}`],
      capabilities: { bounding: all, effective: all, permitted: all },
    },
    mounts: [
      fresh('proc', '/proc'),
      fresh('sysfs', '/sys'),
      fresh('cgroup', '/sys/fs/cgroup'),
      fresh('tmpfs', '/run', 'mode=755'),
      fresh('tmpfs', '/dev', 'mode=755'),
      fresh('tmpfs', '/dev/shm'),
      fresh('devpts', '/dev/pts', 'newinstance', 'ptmxmode=666'),
      readOnly('/usr', '/usr'),
      readOnly(settings, '/run/kobe'),
    ],
    linux: {
      cgroupsPath: `/machines/${name}`,
      devices: devicesAt('/dev'),
      resources: { devices: [{ allow: true, access: 'rwm' }] },
      namespaces: [
        ...['pid', 'ipc', 'uts', 'mount', 'cgroup'].map((type) => ({ type })),
        { type: 'network', path: `/run/netns/${name}` },
      ],
    },
  }
}
