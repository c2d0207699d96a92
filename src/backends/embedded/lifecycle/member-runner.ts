/** How members of one isolation are started, observed and stopped. */

import type { ProcessIdentity } from '../processes/process-identity.ts'
import type { MemberFolder } from '../records/member-folder.ts'
import type { Launch, MemberRecord } from '../records/member-record.ts'
import type { MemberObservation } from './member-plan.ts'

/** A record that has a current launch. */
export type LaunchedRecord = MemberRecord & { readonly launch: Launch }

export interface MemberRunner {
  /** Starts `record.launch` in the background. Rejects with the system's error when nothing could be started. */
  start(folder: MemberFolder, record: LaunchedRecord): Promise<ProcessIdentity>
  observe(folder: MemberFolder, record: LaunchedRecord): Promise<MemberObservation>
  /**
   * Asks it to end, or ends it (`force`). Returns what is left of it, for a person; empty: it was observed that nothing is.
   * Called again until then.
   */
  stop(folder: MemberFolder, record: LaunchedRecord, force: boolean): Promise<readonly string[]>
  /** Stops supervising the members and leaves them running. */
  close(): Promise<void>
}

export type OnChange = (name: string) => void
