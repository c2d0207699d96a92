/** Triggers and observations of rotations, on top of `nodes-world.ts`. */
import { CONFIG_MAPS, EVENTS } from '../../../src/api/builtin/core.ts'
import { ConditionType, findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { DEMO_CLUSTER, DEMO_CONFIG_MAP } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { applyTrigger } from '../../../src/kube/triggers.ts'
import { recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { type NodesWorldOptions, NAMESPACE as namespace, startNodesWorld } from './nodes-world.ts'

export type RotationWorld = Awaited<ReturnType<typeof startRotationWorld>>

export async function startRotationWorld(options: NodesWorldOptions) {
  const world = await startNodesWorld(options)
  const { client } = world
  await world.script({ [CLOUD_ANNOTATIONS.createTime]: '30ms' })
  const trigger = (kind: string, name: string, data: Record<string, string> = {}) =>
    applyTrigger(client, {
      metadata: { name, namespace, labels: { [Label.trigger]: kind } },
      data: { clusterName: DEMO_CLUSTER, ...data },
    })
  const machines = async () => [
    ...recordsOf(await client.get(CONFIG_MAPS, { name: DEMO_CONFIG_MAP, namespace })).values(),
  ]
  return {
    ...world,
    trigger,
    machines,
    removeTrigger: (name: string) => client.delete(CONFIG_MAPS, { name, namespace }),
    /** Applies a rotate trigger and returns the name of its operation. */
    async rotate(name: string, data: Record<string, string>): Promise<string> {
      const before = (await trigger('rotate', name, data)).metadata.annotations?.[Annotation.triggerStatus]
      const status = await world.until(
        `trigger ${name} is handled`,
        async () => {
          const now = (await client.get(CONFIG_MAPS, { name, namespace })).metadata.annotations?.[
            Annotation.triggerStatus
          ]
          return now !== before && now
        },
        120_000,
      )
      const { operation, message } = JSON.parse(status)
      if (operation === undefined) throw new Error(message)
      return operation
    },
    /** Resolves with the cause once the operation is Frozen. */
    frozen: (name: string) =>
      world.until(
        `operation ${name} is Frozen`,
        async () => {
          const { status } = await world.operation(name)
          return status?.phase === 'Frozen' && findCondition(status.conditions, ConditionType.Ready)
        },
        120_000,
      ),
    event: (reason: string) =>
      world.until(`an Event ${reason}`, async () =>
        (await client.list(EVENTS, { namespace })).items.find((one) => one.reason === reason),
      ),
    /** `zone:image` of every machine, sorted. */
    images: async () => (await machines()).map(({ zone, settings }) => `${zone}:${settings.image}`).sort(),
    cordoned: async () =>
      (await world.nodes()).filter(({ spec }) => spec?.unschedulable).map(({ metadata }) => metadata.name),
  }
}
