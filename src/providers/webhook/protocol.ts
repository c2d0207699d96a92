/** Defines the requests and responses of the webhook protocol, which docs/reference/webhook-protocol.md describes. */
import { type Static, type TSchema, Type } from '@sinclair/typebox'
import {
  MACHINE_STATES,
  MACHINE_TYPES,
  type MachineRequest,
  type MachineSettings,
  type MachineType,
  ProviderError,
  SETTING_NAMES,
} from '../provider.ts'
import { responseParser } from '../response-parser.ts'

export const PROTOCOL_VERSION = 1

export type WebhookRequest =
  | { readonly action: 'list' | 'health' }
  | { readonly action: 'stop' | 'start' | 'terminate' | 'removeEtcdMember'; readonly machineId: string }
  | { readonly action: 'upgrade' | 'upgradeCluster'; readonly machineId: string; readonly kubernetesVersion: string }
  | { readonly action: 'change'; readonly machineId: string; readonly settings: MachineSettings }
  | { readonly action: 'create'; readonly machine: MachineRequest }
  | { readonly action: 'validate'; readonly type: MachineType; readonly settings: MachineSettings }

export const ERROR_CODES = [
  'NotFound',
  'InsufficientCapacity',
  'Throttled',
  'Conflict',
  'Refused',
  'Transient',
] as const

const oneOf = <T extends string>(values: readonly T[]) => Type.Unsafe<T>({ type: 'string', enum: values })
const Name = Type.String({ minLength: 1, maxLength: 253 })
const Count = Type.Integer({ minimum: 0, maximum: 2 ** 31 - 1 })
const { Optional } = Type

const MachineSchema = Type.Object({
  id: Name,
  name: Name,
  state: oneOf(Object.values(MACHINE_STATES)),
  type: Optional(oneOf(Object.values(MACHINE_TYPES))),
  nodeName: Optional(Name),
  group: Optional(Name),
  zone: Optional(Name),
  settings: Type.Object(
    {
      offering: Optional(Name),
      rootDiskSizeGB: Optional(Count),
      affinityGroups: Optional(Type.Array(Name, { maxItems: 64 })),
      image: Optional(Type.String({ minLength: 1, maxLength: 512 })),
    },
    { default: {} },
  ),
  createdAt: Optional(Type.String()),
  kubernetesVersion: Optional(Name),
  cpu: Optional(Count),
  memoryMiB: Optional(Count),
  restartRequired: Optional(Type.String()),
  failure: Optional(Type.Object({ code: oneOf(ERROR_CODES), message: Type.String() })),
})
export type WireMachine = Static<typeof MachineSchema>

const parser = <S extends TSchema>(schema: S) => responseParser(schema, invalidResponse)

/** Returns the error for a response that cannot be parsed. It is Transient, not Refused, because the request may have taken effect. */
export const invalidResponse = (problem: string): ProviderError =>
  new ProviderError('Transient', `invalid response from the webhook: ${problem}`)

export const parseList = parser(Type.Object({ machines: Type.Array(MachineSchema) }))
export const parseMachine = parser(Type.Object({ machine: MachineSchema }))
export const parseDone = parser(Type.Object({ done: Type.Boolean() }))
export const parseHealth = parser(
  Type.Object({
    etcd: Type.Array(
      Type.Object({
        name: Name,
        machineId: Optional(Name),
        healthy: Type.Boolean(),
        voter: Type.Boolean({ default: true }),
        message: Type.String({ default: '' }),
      }),
    ),
    apiServers: Type.Array(Name),
  }),
)
export const parseProblems = parser(
  Type.Object({
    problems: Type.Array(
      Type.Object({
        field: oneOf(SETTING_NAMES),
        message: Type.String(),
        onlyForExisting: Type.Boolean({ default: false }),
      }),
    ),
  }),
)
