/** Reads and writes the iptables rules of a node, and proves that the kernel obeys such rules. */

import { execFile } from 'node:child_process'
import type { NetworkPolicy } from '../../../../api/builtin/networking.ts'
import { FLOW_TABLES, flowsIn, withFlowTables } from '../../../../core/network-policy/flow-tables.ts'
import { planFilter, renderRestore } from '../../../../core/network-policy/plan-filter.ts'
import type { PodEndpoint } from '../../../../core/network-policy/policies.ts'
import type { Machine } from '../cluster.ts'

const LIMITS = { timeout: 60_000, maxBuffer: 64 << 20 }
const MAX_CAUSE_LENGTH = 300

/** Runs a command, and returns its output. If it fails, the error's message is what it has printed, on one line. */
function run([program = '', ...args]: readonly string[], input = ''): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  const child = execFile(program, args, LIMITS, (cause, stdout, stderr) => {
    if (cause === null) return resolve(stdout)
    const printed = stderr.trim() || `${program} ended with ${cause.signal ?? cause.code}`
    reject(new Error(printed.replace(/\s+/g, ' ').slice(0, MAX_CAUSE_LENGTH), { cause }))
  })
  // A command that fails before it has read its input breaks the pipe. Its exit then reports the real cause.
  child.stdin?.on('error', () => undefined).end(input)
  return promise
}

const on = ({ index, name }: Machine, ...command: string[]): string[] =>
  index === 0 ? command : ['nsenter', `--net=/run/netns/${name}`, ...command]

export const readRules = (machine: Machine): Promise<string> =>
  run(on(machine, 'iptables-save', '--counters', '--table=mangle'))

/** grep exits with 1 if all tables are empty. */
const PRINT_FLOWS = `grep -r '' ${FLOW_TABLES} || [ $? = 1 ]`

export const readFlows = (machine: Machine): Promise<string> => run(on(machine, 'sh', '-c', PRINT_FLOWS))

/** Replaces Kobe's rules on a node, which resets their counters. `saved` is the result of `readRules`. */
export async function writeRules(machine: Machine, rules: readonly string[], saved: string): Promise<void> {
  await run(on(machine, 'iptables-restore', '--wait', '--noflush'), renderRestore(rules, saved))
}

/**
 * Builds a node with two pods in throwaway namespaces, loads the rules from its input, and prints how many of three
 * datagrams have arrived. Nothing listens in the pods, so a datagram that arrives is counted as `NoPorts`. A refused TCP
 * connection shows that the path works, and that all earlier packets have been handled.
 */
const TRIAL = `mount -t tmpfs none /run
iptables-restore --noflush
echo 1 >/proc/sys/net/ipv4/ip_forward
for pod in 1 2; do
  printf '%s\\n' "netns add pod$pod" "link add pod$pod up type veth peer name eth0 netns pod$pod" \\
    "address add 10.244.$pod.1/24 dev pod$pod" | ip -batch -
  printf '%s\\n' 'link set eth0 up' "address add 10.244.$pod.2/24 dev eth0" "route add default via 10.244.$pod.1" |
    nsenter --net=/run/netns/pod$pod ip -batch -
done
nsenter --net=/run/netns/pod1 timeout 20 bash -c 'exec 2>/dev/null
  echo >/dev/tcp/10.244.2.2/1; for port in 1 2 3; do echo >/dev/udp/10.244.2.2/$port; done; ! echo >/dev/tcp/10.244.2.2/1' ||
  { echo 'an allowed connection got no answer' >&2; exit 1; }
nsenter --net=/run/netns/pod2 cat /proc/net/snmp`

/** Returns rules under which the sender's policy blocks UDP port 3, the receiver's blocks port 2, and both allow port 1. */
function trialRules(): readonly string[] {
  const podAt = (address: string, namespace = 'trial'): PodEndpoint => ({
    namespace,
    name: address,
    address,
    labels: {},
    namespaceLabels: {},
    ports: [],
  })
  const allow = (port: number) => [{ ports: [{ port: 1 }, { protocol: 'UDP', port: 1 }, { protocol: 'UDP', port }] }]
  const policy: NetworkPolicy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: 'trial', name: 'trial', uid: 'trial' },
    spec: { policyTypes: ['Egress', 'Ingress'], egress: allow(2), ingress: allow(3) },
  }
  const unused = '10.244.3.2'
  const dns = { address: unused, pod: podAt(unused, 'kube-system') }
  const pods = [podAt('10.244.1.2'), podAt('10.244.2.2')]
  return planFilter({ policies: [policy], pods, dns, exempt: unused }, '10.244.0.0/16').rules
}

/** Sends packets through these rules, and returns what `afterwards` prints. */
async function tryRules(rules: readonly string[], afterwards = ''): Promise<string> {
  const script = `${TRIAL}\n${afterwards}`
  const output = await run(['unshare', '--net', '--mount', 'bash', '-ec', script], renderRestore(rules, ''))
  const [, arrived] = /^Udp: \d+ (\d+)/m.exec(output) ?? []
  if (arrived !== '1') throw new Error(`${arrived} of 3 test packets arrived, where a policy allowed 1`)
  return output
}

/**
 * Sends real packets through the rules of a NetworkPolicy. One trial stands for all nodes, because they share a kernel.
 * A kernel that cannot note the flows that it drops is tried again without that, because it can still enforce.
 * @throws Error if the kernel refuses the rules, or does not block exactly the packets that they forbid.
 */
export async function proveBlocking(): Promise<{ readonly notesFlows: boolean }> {
  const output = await tryRules(withFlowTables(trialRules(), 0), PRINT_FLOWS).catch(() => tryRules(trialRules()))
  return { notesFlows: flowsIn(output, 0).length > 0 }
}
