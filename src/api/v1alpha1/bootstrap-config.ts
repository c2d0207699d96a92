/**
 * Defines the BootstrapConfig kind: manifests and a Job that prepare a new pool member. Its content is part of the spec
 * hash of the pools that use it, so editing it replaces their members.
 */
import type { Static } from '@sinclair/typebox'
import { choice, count, defaulted, type Input, list, name, object, optional, stringMap, text } from '../field.ts'
import { kindSchema, type ObjectWithoutStatus } from '../kind.ts'
import type { DraftObject } from '../resource.ts'

const BootstrapJobSchema = object('A Job that runs against the new member with its admin kubeconfig.', {
  image: name('Container image.'),
  imagePullPolicy: optional(choice(['Always', 'IfNotPresent', 'Never'], 'Image pull policy.')),
  command: defaulted(list("Container entry point. Default: the image's.", text('One argument.')), []),
  args: defaulted(list('Arguments of the container.', text('One argument.')), []),
  env: defaulted(stringMap('Environment variables of the container.'), {}),
  runAsUser: optional(
    count(
      "User ID. If set, the pod meets the `restricted` Pod Security Standard, and otherwise `baseline`. Default: the image's user.",
      { minimum: 1 },
    ),
  ),
})

const BootstrapSpecSchema = object(
  'The files and job. `{{name}}` is replaced with the parameter of that name. A parameter without a value is left as it is, and an Event reports it.',
  {
    files: defaulted(
      stringMap(
        'File bodies by name. Those ending in `.yaml` or `.yml` are applied to the member in order of their names; other files are not applied, and an Event names them.',
      ),
      {},
    ),
    job: optional(BootstrapJobSchema),
  },
)

export const BootstrapConfigSchema = kindSchema(
  'Files and a job that prepare a new member of a pool.',
  BootstrapSpecSchema,
)

export type BootstrapJob = Static<typeof BootstrapJobSchema>
export interface BootstrapConfig extends ObjectWithoutStatus<typeof BootstrapSpecSchema> {}

/** A BootstrapConfig as it is written in a manifest, where fields with a default may be left out. */
export interface BootstrapConfigInput extends DraftObject {
  spec: Input<typeof BootstrapSpecSchema>
}
