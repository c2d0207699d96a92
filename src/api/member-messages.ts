/**
 * Writes and recognizes the status messages of a member that the CLI treats specially. A member's status stores only their
 * text, so both directions are kept in this file, where one cannot change without the other.
 */

export const slowStartMessage = (awaited: string): string => `the cluster is starting, and waits for ${awaited}`

export const containerEndedMessage = (cause: string): string => `its container ended: ${cause}`

export const versionUnavailableMessage = (version: string, cause: string): string =>
  `Kubernetes ${version} is not available: ${cause}`

/** The space that a cluster of one node needs on its engine's disk before it has any image, in MiB. */
export const NODE_DISK_MIB = 300

export const engineDiskFullMessage = (cause: string): string => `the disk of the container engine is full: ${cause}`

/** Matches the words of Linux for a full disk, as a program in a container or the engine passes them on. */
export const NO_SPACE = /no space left on device|disk quota exceeded/i

export const noSpaceMessage = (path: string): string => `no space left for ${path}: free some space on that disk`

const PATTERNS = [
  ['EngineDiskFull', engineDiskFullMessage('')],
  ['DiskFull', noSpaceMessage('.+')],
  ['SlowStart', `^${slowStartMessage('')}`],
  ['ContainerEnded', containerEndedMessage('')],
  ['VersionUnavailable', versionUnavailableMessage('\\S+', '')],
] as const

/** Returns which of these messages a text contains. A pool's status quotes the message of its member. */
export const memberMessageKind = (text = ''): (typeof PATTERNS)[number][0] | undefined =>
  PATTERNS.find(([, pattern]) => new RegExp(pattern).test(text))?.[0]
