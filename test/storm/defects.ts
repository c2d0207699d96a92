/**
 * Defects that are planted in an API server process to verify that the storm test finds them. They are injected between the server's
 * components, and the product has no switch for them.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openSqlitePersistence } from '../../src/embedded-kubernetes/control-plane/store/sqlite-persistence.ts'
import { Store, type StoreListener } from '../../src/embedded-kubernetes/control-plane/store/store.ts'

export type Defect =
  /** Acknowledges a write that is committed only some milliseconds later. */
  | 'late-commit'
  /** Watches drop one event in twenty. */
  | 'dropped-event'
  /** Watches deliver one event in twenty twice. */
  | 'doubled-event'

const LATE_MS = 30
const ONE_IN = 20

export function plant(defect: Defect): void {
  if (defect === 'late-commit') commitLate()
  else changeEvents(defect === 'dropped-event' ? 0 : 2)
}

function commitLate(): void {
  const folder = mkdtempSync(join(tmpdir(), 'kobe-storm-defect-'))
  const opened = openSqlitePersistence({ path: join(folder, 'any.db') })
  opened.close()
  rmSync(folder, { recursive: true })
  const persistence = Object.getPrototypeOf(opened) as typeof opened
  const put = persistence.put
  persistence.put = function (row) {
    setTimeout(() => put.call(this, row), LATE_MS)
  }
}

function changeEvents(times: 0 | 2): void {
  const watch = Store.prototype.watch
  let events = 0
  Store.prototype.watch = function (resource: string, watcher: StoreListener) {
    return watch.call(this, resource, (event) => {
      events += 1
      for (let n = events % ONE_IN === 0 ? times : 1; n > 0; n -= 1) watcher(event)
    })
  }
}
