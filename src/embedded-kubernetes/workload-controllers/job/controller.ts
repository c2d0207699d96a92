/** The Job controller, and a second controller that removes the tracking finalizer from pods whose Job has finished or was deleted. */

import type { Job } from '../../../api/builtin/batch.ts'
import { objectKey } from '../../../kube/object-key.ts'
import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController, onChange } from '../engine/planned-controller.ts'
import { controllerRef } from '../objects/pods.ts'
import { isRunning, planJob, planReleasedPod } from './plan-job.ts'
import { isTracked, TRACKING_FINALIZER } from './tracking.ts'

export function createJobController(deps: ManagerDeps): ManagedController {
  const { jobs, pods } = deps.caches
  return createPlannedController(deps, {
    name: 'job',
    component: 'job-controller',
    subjects: jobs,
    observe: (job) => ({ job, pods: pods.byIndex(BY_CONTROLLER, job.metadata.uid) }),
    plan: planJob,
    createsOrDeletes: { Pod: pods, Job: jobs },
    adopts: {
      caches: [pods],
      claim: (job) => ({ selector: job.spec.selector, finalizer: TRACKING_FINALIZER, isPassive: !isRunning(job) }),
    },
  })
}

export function createJobPodReleaser(deps: ManagerDeps): ManagedController {
  const { jobs, pods } = deps.caches
  const trackedPodsOf = ({ metadata }: Job) => pods.byIndex(BY_CONTROLLER, metadata.uid).filter(isTracked)
  return createPlannedController(deps, {
    name: 'jobpods',
    component: 'job-controller',
    subjects: pods,
    observe(pod) {
      if (!isTracked(pod)) return undefined
      const owner = controllerRef(pod)
      const job = owner && jobs.get(pod.metadata.namespace, owner.name)
      return { pod, job: job?.metadata.uid === owner?.uid ? job : undefined }
    },
    plan: planReleasedPod,
    sources: [onChange(jobs, (job) => trackedPodsOf(job).map(objectKey))],
    reads: [jobs],
  })
}
