/**
 * Renders the script lines that make a guest node advertise only the member's resource limits. Its kubelet sees the
 * whole host node, so everything above the limits is declared as `system-reserved`. Otherwise the guest's scheduler
 * would overcommit the member.
 */
import { quantityOf } from '../../../api/quantity.ts'
import type { K3sInput, K3sRole } from './input.ts'
import { KUBELET_DIR } from './volumes.ts'

/** The memory that is set aside for k3s and containerd, in KiB. They share the pod's memory limit with the guest's pods. */
const OWN_MEMORY = { server: 768 * 1024, agent: 256 * 1024 }

const amountOf = (limit: string | number, scale: number): number => Math.ceil(quantityOf(String(limit)) * scale)

/** Returns the start script lines that reserve all of the host's capacity above the pod's limits. */
export function reserveHostCapacity({ resources, cluster }: K3sInput, role: K3sRole): string[] {
  const { cpu, memory, 'ephemeral-storage': storage } = resources?.limits ?? {}
  const lines: string[] = []
  const reserved: string[] = []
  const reserve = (name: string, total: string, offered: number, unit: string): void => {
    const variable = name.replace('-', '_')
    lines.push(`${variable}=$((${total} - ${offered}))`)
    reserved.push(`${name}=$((${variable} > 0 ? ${variable} : 0))${unit}`)
  }
  if (cpu !== undefined) reserve('cpu', '$(grep -c ^processor /proc/cpuinfo) * 1000', amountOf(cpu, 1000), 'm')
  if (memory !== undefined) {
    const limit = amountOf(memory, 1 / 1024)
    lines.push('read -r _ total _ </proc/meminfo')
    // At most half of the limit is set aside for k3s itself, so that a small member still has room for its DNS server.
    reserve('memory', 'total', limit - Math.min(OWN_MEMORY[role], Math.floor(limit / 2)), 'Ki')
  }
  // k3s already reserves 5% of the disk for evictions. If the pool's arguments may reserve more, no disk space is
  // reserved here, because the sum could exceed the disk and keep the kubelet from starting.
  const holdsBack =
    role === 'server' && cluster.serverArgs.some((arg) => /eviction-hard|kube-reserved|config/.test(arg))
  if (storage !== undefined && !holdsBack) {
    lines.push(`disk=$(df -Pk ${KUBELET_DIR} | { read -r _; read -r _ size _; echo "$size"; })`)
    reserve('ephemeral-storage', 'disk * 95 / 100', amountOf(storage, 1 / 1024), 'Ki')
  }
  return reserved.length === 0 ? [] : [...lines, `set -- "--kubelet-arg=system-reserved=${reserved.join()}" "$@"`]
}
