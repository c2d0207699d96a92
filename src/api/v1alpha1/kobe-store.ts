/** Defines the KobeStore kind, which describes an etcd that vkobe members share. Each member has its own key prefix. */
import { choice, count, defaulted, flag, list, name, notImplemented, object, optional } from '../field.ts'
import { kindSchema, type ObjectWithStatus } from '../kind.ts'
import { ConditionsSchema } from './conditions.ts'

const StoreSpecSchema = object('Where the store is, and how many members it takes.', {
  driver: choice(
    ['etcd', 'kine-sqlite'],
    'The kind of server. Only `etcd` works, because `kine-sqlite` cannot delete all keys of a member by their prefix.',
  ),
  endpoints: list('Client URLs of the store.', name('One URL.', { pattern: '^https?://[^\\s,@]+$' }), { minItems: 1 }),
  tls: optional(
    object(
      'Mutual TLS for the endpoints. The store must require client certificates, or Kobe creates no members in it.',
      {
        secretRef: name('Name of a Secret with `ca.crt`, `tls.crt` and `tls.key`.'),
      },
    ),
  ),
  capacity: object('Limits of the store.', {
    maxClusters: count('Maximum number of members in the store. Further members wait.'),
  }),
  replicas: optional(notImplemented(count('Number of servers.'), 'Kobe does not run the store')),
})

const StoreStatusSchema = object('What Kobe saw when it last created, checked or deleted a member of the store.', {
  ready: defaulted(flag('Whether the store answered.'), false),
  currentClusters: defaulted(count('Number of members that use the store.'), 0),
  usedBy: defaulted(
    list(
      'The members that use the store.',
      object('One member.', { name: name('Name of the ClusterInstance.'), namespace: name('Its namespace.') }),
    ),
    [],
  ),
  conditions: optional(ConditionsSchema),
})

export const KobeStoreSchema = kindSchema(
  'A KobeStore describes an etcd that several clusters of the backend vkobe share.',
  StoreSpecSchema,
  StoreStatusSchema,
)

export interface KobeStore extends ObjectWithStatus<typeof StoreSpecSchema, typeof StoreStatusSchema> {}
