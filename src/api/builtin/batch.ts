import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type Job = k8s.Job
export type CronJob = k8s.CronJob

export const JOBS = kindsOf('batch')<Job, 'Job'>('Job', 'jobs')
export const CRON_JOBS = kindsOf('batch')<CronJob>('CronJob', 'cronjobs')
