/** Validates VolumeAttachments [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { immutable } from '../validation/field.ts'

export const volumeAttachmentStrategy: Strategy = {
  validate(attachment) {
    const source = attachment.get('spec.source')
    if (source.keys().length !== 1)
      source.missing('must specify exactly one of inlineVolumeSpec and persistentVolumeName')
  },
  validateUpdate: immutable('spec'),
  validateStatus(attachment) {
    for (const error of attachment.present('status.attachError', 'status.detachError'))
      error.get('errorCode').atLeast(0)
  },
}
