/** The CronJob controller. */

import { BY_CONTROLLER } from '../engine/caches.ts'
import type { ManagerDeps } from '../engine/deps.ts'
import { createPlannedController, type ManagedController } from '../engine/planned-controller.ts'
import { planCronJob } from './plan-cron-job.ts'

export function createCronJobController(deps: ManagerDeps): ManagedController {
  const { cronJobs, jobs } = deps.caches
  return createPlannedController(deps, {
    name: 'cronjob',
    component: 'cronjob-controller',
    subjects: cronJobs,
    observe: (cronJob) => ({ cronJob, jobs: jobs.byIndex(BY_CONTROLLER, cronJob.metadata.uid) }),
    plan: planCronJob,
    createsOrDeletes: { Job: jobs },
  })
}
