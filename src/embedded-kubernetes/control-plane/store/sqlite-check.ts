/** Checks a storage file that no server has open, such as the copy for a backup. */
import { isSound, openFile, openingError } from './sqlite-file.ts'
import { scanFile } from './sqlite-scan.ts'

/**
 * Returns true if the file's structure or one of its objects is damaged. It repairs nothing, but SQLite moves the
 * content of the write-ahead log into the file.
 * @throws StoreError if the file cannot be read for another reason.
 */
export function isDamagedFile(path: string): boolean {
  try {
    const { db, format } = openFile(path)
    try {
      return format !== 0 && !(scanFile(db, format).whole && isSound(db))
    } finally {
      db.close()
    }
  } catch (error) {
    const problem = openingError(error, path)
    if (problem.code === 'Corrupt') return true
    throw problem
  }
}
