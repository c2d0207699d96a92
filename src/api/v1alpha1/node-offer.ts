/** Defines the record of the devices and huge pages that a node offered before it was changed or replaced. */
import type { Static } from '@sinclair/typebox'
import { list, name, object, optional, stringMap } from '../field.ts'

/** The maximum number of resources that are recorded for one node. */
export const MAX_RESOURCES = 32

export const offerSchema = (description: string) =>
  object(description, {
    resources: stringMap('The allocatable amount of each extended resource, and of each size of huge pages.'),
    devices: optional(stringMap('The number of devices in the ResourceSlices of the node, by driver.')),
    size: name('The instance type and the number of CPUs. Amounts are compared only between machines of one size.', {
      maxLength: 128,
    }),
    requested: optional(
      list(
        'The resources that the pods of the node requested, and the drivers whose devices they may have claimed.',
        name('Name of a resource or a driver.', { maxLength: 317 }),
        {
          maxItems: MAX_RESOURCES,
        },
      ),
    ),
  })

export type Offer = Static<ReturnType<typeof offerSchema>>
