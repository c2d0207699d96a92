/** Powers simulated Nodes on and off, through the annotations that the simulated kubelet obeys. */

import { NODES } from '../../api/builtin/node.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { annotationOf, NODE_ANNOTATIONS } from '../../embedded-kubernetes/simulation/annotations.ts'
import { type NodeSpec, renderNode } from '../../embedded-kubernetes/simulation/node-spec.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import type { MachineRecord } from './machine-life.ts'

/** The result of a power-off that has been requested but has not finished. */
export const NOT_YET = 'not yet'

export interface NodePower {
  off(node: string): Promise<typeof NOT_YET | undefined>
  /** Powers the Node on, and creates it if it does not exist. */
  on(node: string, how: { readonly neverReady: boolean; readonly machine: MachineRecord }): Promise<void>
  upgrade(node: string, kubeletVersion: string): Promise<void>
  remove(node: string): Promise<void>
}

export function createNodePower(client: KubeClient): NodePower {
  const annotate = (node: string, annotations: Readonly<Record<string, string | null>>) =>
    client.patch(NODES, { name: node }, { type: 'merge', body: { metadata: { annotations } } })
  return {
    off: (node) =>
      unlessGone(async () => {
        const present = await client.get(NODES, { name: node })
        if (annotationOf(present, NODE_ANNOTATIONS.power) !== 'off') {
          await annotate(node, { [NODE_ANNOTATIONS.power]: 'off' })
          return NOT_YET
        }
        // Wait until the simulated kubelet confirms the stop. If power came back before it noticed, the node would not reboot.
        return annotationOf(present, NODE_ANNOTATIONS.machine) === 'stopped' ? undefined : NOT_YET
      }),
    async on(node, { neverReady, machine }) {
      const annotations = { [NODE_ANNOTATIONS.power]: 'on', [NODE_ANNOTATIONS.neverReady]: neverReady ? 'true' : null }
      const present = await ignoreNotFound(annotate(node, annotations))
      if (present !== undefined) return
      const script = neverReady ? { [NODE_ANNOTATIONS.neverReady]: 'true' } : {}
      await client.create(NODES, renderNode({ ...nodeSpecOf(node, machine), annotations: script }))
    },
    async upgrade(node, kubeletVersion) {
      const body = { status: { nodeInfo: { kubeletVersion } } }
      await ignoreNotFound(client.patch(NODES, { name: node }, { type: 'merge', body }, { subresource: 'status' }))
    },
    async remove(node) {
      await ignoreNotFound(client.delete(NODES, { name: node }))
    },
  }
}

const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane'

/** Returns the spec of a machine's Node. A control plane node is tainted, so that ordinary pods are not scheduled on it. */
export function nodeSpecOf(name: string, { type, zone, version }: MachineRecord): NodeSpec {
  const spec = omitUndefined<NodeSpec>({ name, zone, kubeletVersion: version })
  if (type !== 'control') return spec
  return { ...spec, labels: { [CONTROL_PLANE]: '' }, taints: [{ key: CONTROL_PLANE, effect: 'NoSchedule' }] }
}

const unlessGone = <T>(calls: () => Promise<T>): Promise<T | undefined> => ignoreNotFound(calls())
