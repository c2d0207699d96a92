/** Defines the interface through which members are started, observed and stopped. Each isolation mode has its own implementation. */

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
   * Asks the member to stop, or kills it if `force` is set. Returns readable descriptions of what is still running, or
   * an empty list once nothing is. The caller repeats the call until then.
   */
  stop(folder: MemberFolder, record: LaunchedRecord, force: boolean): Promise<readonly string[]>
  /** Stops supervising the members. Those that run in detached processes keep running. */
  close(): Promise<void>
}

export type OnChange = (name: string) => void
