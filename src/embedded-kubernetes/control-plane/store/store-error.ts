/** Storage file errors, distinguished by `code`. */
import { CodedError } from '../../../base/error-code.ts'

export type StoreErrorCode =
  /** Not a database, damaged, or holding something else. */
  | 'Corrupt'
  /** Missing folder, no permission, or a path that is no file. */
  | 'Unreadable'
  /** Another process has the file open. */
  | 'Locked'
  /** Written by a later version of this program. */
  | 'TooNew'
  /** A write did not reach the disk (disk full, I/O error); nothing was changed. */
  | 'WriteFailed'
  /** The write would take the stored objects past their limit; nothing was changed. */
  | 'Full'

export class StoreError extends CodedError<StoreErrorCode> {
  override readonly name = 'StoreError'
}
