/** Volumes of the pods of a k3s member, each with where it is mounted. */
import { usesClaim } from '../../render/claim.ts'
import type { Block } from '../../render/manifest.ts'
import { hasMirrors, type K3sInput, type K3sRole } from './input.ts'

interface Mounted {
  readonly mount: Block
  /** Absent if the volume comes from a claim template. */
  readonly volume?: Block
}

export const DATA_DIR = '/var/lib/rancher/k3s'
export const TOKEN_DIR = '/var/lib/kobe/token'
export const AUTHORITIES_DIR = '/etc/kobe/authorities'
const AUTHORITY_FILES = ['server-ca.crt', 'server-ca.key', 'client-ca.crt', 'client-ca.key']

export function podVolumes(input: K3sInput, role: K3sRole): { volumeMounts: Block[]; volumes: Block[] } {
  const all = [token(input), nodePassword(input), data(input, role), KUBELET]
  if (role === 'server') all.push(authorities(input))
  if (hasMirrors(input)) all.push(registries(input))
  return { volumeMounts: all.map(({ mount }) => mount), volumes: all.flatMap(({ volume }) => (volume ? [volume] : [])) }
}

const token = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'token', mountPath: TOKEN_DIR, readOnly: true },
  volume: {
    name: 'token',
    secret: { secretName: `${name}-token`, items: [{ key: 'token', path: 'token' }], defaultMode: 0o400 },
  },
})

/** k3s refuses a node that comes back under the same name with another password. */
const nodePassword = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'node-password', mountPath: '/etc/rancher/node/password', subPath: 'password', readOnly: true },
  volume: {
    name: 'node-password',
    secret: { secretName: `${name}-token`, items: [{ key: 'node-password', path: 'password' }], defaultMode: 0o400 },
  },
})

const authorities = ({ name }: K3sInput): Mounted => ({
  mount: { name: 'authorities', mountPath: AUTHORITIES_DIR, readOnly: true },
  volume: {
    name: 'authorities',
    secret: {
      secretName: `${name}-authorities`,
      items: AUTHORITY_FILES.map((key) => ({ key, path: key })),
      defaultMode: 0o400,
    },
  },
})

/** Agents need one too: containerd cannot put its overlays on the overlay that is the container's root. */
function data(input: K3sInput, role: K3sRole): Mounted {
  const mount = { name: 'data', mountPath: DATA_DIR }
  return role === 'server' && usesClaim(input) ? { mount } : { mount, volume: { name: 'data', emptyDir: {} } }
}

/** Holds the emptyDir volumes of guest pods, which should survive a restart of the container. */
const KUBELET: Mounted = {
  mount: { name: 'kubelet', mountPath: '/var/lib/kubelet' },
  volume: { name: 'kubelet', emptyDir: {} },
}

const registries = ({ name }: K3sInput): Mounted => ({
  mount: {
    name: 'registries',
    mountPath: '/etc/rancher/k3s/registries.yaml',
    subPath: 'registries.yaml',
    readOnly: true,
  },
  volume: { name: 'registries', configMap: { name: `${name}-registries` } },
})
