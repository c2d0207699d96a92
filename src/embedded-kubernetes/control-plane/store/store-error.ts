/** Storage file errors, distinguished by `code`. */
import { CodedError } from '../../../base/error-code.ts'

export type StoreErrorCode =
  /** The file is not a database, is damaged, or contains something else. */
  | 'Corrupt'
  /** The file cannot be opened: its folder is missing, permission is denied, or the path is not a file. */
  | 'Unreadable'
  /** Another process has the file open. */
  | 'Locked'
  /** The file was written by a later version of Kobe. */
  | 'TooNew'
  /** A write did not reach the disk (disk full, I/O error); nothing was changed. */
  | 'WriteFailed'
  /** The write would take the stored objects past their limit; nothing was changed. */
  | 'Full'

export class StoreError extends CodedError<StoreErrorCode> {
  override readonly name = 'StoreError'
}
