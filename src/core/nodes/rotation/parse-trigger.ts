/**
 * Parses the data of a rotate trigger, a ConfigMap that requests a rotation. Unknown keys are refused, because a
 * misspelt `zones` would otherwise replace every node.
 */
import type { ConfigMap } from '../../../api/builtin/core.ts'
import type { NodeSelector } from '../../../api/v1alpha1/managed-cluster.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { RotateRequest } from '../state/cluster-insight.ts'
import { invalidOption } from './validate-request.ts'

const KEYS = [
  'clusterName',
  'image',
  'groups',
  'nodeSelector',
  'zones',
  'maxUnavailable',
  'maxSurge',
  'drainTimeout',
  'createdBefore',
  'cordonAllOld',
  'allowLastWorker',
  'reason',
] as const

type TriggerData = Partial<Record<(typeof KEYS)[number], string>>

export type ParsedTrigger = { readonly request: RotateRequest } | { readonly error: string }

export function parseRotateTrigger(trigger: ConfigMap): ParsedTrigger {
  const data: TriggerData = Object.fromEntries(
    Object.entries(trigger.data ?? {}).map(([key, value]) => [key, value.trim()]),
  )
  const request = omitUndefined<RotateRequest>({
    image: data.image,
    groups: listOf(data.groups),
    selector: selectorOf(data),
    maxUnavailable: data.maxUnavailable,
    maxSurge: data.maxSurge,
    drainTimeout: data.drainTimeout,
    createdBefore: data.createdBefore,
    cordonAllOld: data.cordonAllOld === 'true' || undefined,
    allowLastWorker: data.allowLastWorker === 'true' || undefined,
  })
  const error = syntaxError(data) ?? invalidOption(request)?.message
  return error === undefined ? { request } : { error }
}

const LABEL = /^([\w./-]+) *==? *([\w.-]*)$/

function syntaxError(data: TriggerData): string | undefined {
  const unknown = Object.keys(data).find((key) => !KEYS.some((known) => known === key))
  if (unknown !== undefined) return `unknown key ${unknown}; the keys are ${KEYS.join(', ')}`
  const flag = (['cordonAllOld', 'allowLastWorker'] as const).find(
    (key) => !/^(true|false)$/.test(data[key] ?? 'false'),
  )
  if (flag !== undefined) return `${flag} must be "true" or "false"`
  const labels = listOf(data.nodeSelector)?.map((term) => LABEL.exec(term)?.[1]) ?? []
  if (labels.includes(undefined) || new Set(labels).size < labels.length)
    return 'nodeSelector must be comma-separated key=value pairs, each key once'
  return undefined
}

const listOf = (text: string | undefined): string[] | undefined => text?.split(',').map((item) => item.trim())

function selectorOf({ nodeSelector, zones }: TriggerData): NodeSelector | undefined {
  if (nodeSelector === undefined && zones === undefined) return undefined
  const labels = listOf(nodeSelector)?.map((term) => LABEL.exec(term)?.slice(1) ?? [])
  return omitUndefined<NodeSelector>({ matchLabels: labels && Object.fromEntries(labels), zones: listOf(zones) })
}
