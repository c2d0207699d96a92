/** The context shared by the steps of one `check`. */
import type { Clock } from '../../../kube/clock.ts'
import type { Log } from '../../../kube/log.ts'
import type { RunBootstrapJob } from './bootstraps/run-job.ts'
import type { ChartInstaller } from './charts/installer.ts'
import type { PublicFetch } from './fetch/fetch-public.ts'
import type { Guest } from './guest.ts'
import type { ManifestParser } from './manifest/parse-manifest.ts'
import type { SetupRequest } from './setup-request.ts'

export interface SetupContext {
  readonly request: SetupRequest
  readonly guest: Guest
  readonly clock: Clock
  readonly log: Log
  readonly fetch: PublicFetch
  readonly parse: ManifestParser
  readonly charts: ChartInstaller | undefined
  /** The namespace for objects that do not name one. The default is `default`. */
  readonly namespace?: string | undefined
  /** The addon whose manifest is being applied. */
  readonly addon?: string
  readonly runJob: RunBootstrapJob | undefined
  /** Reports something that does not stop the setup. A repeated message is dropped. */
  readonly warn: (message: string) => void
  /** The monotonic time after which no further object is applied; the next check continues. */
  readonly deadline: number
}
