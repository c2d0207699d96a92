/** Reports the outcome of an action. A success disappears by itself, and a failure stays until it is dismissed or replaced. */
import { signal } from '@preact/signals'
import { errorMessage } from '../../base/error-message.ts'
import { Icon } from './icon.tsx'
import { Prose } from './prose.tsx'

const SHOWN_MS = 5_000
const toast = signal<{ readonly text: string; readonly failed: boolean } | undefined>(undefined)

function dismiss(): void {
  toast.value = undefined
}

export function announce(text: string): void {
  const shown = { text, failed: false }
  toast.value = shown
  setTimeout(() => toast.value === shown && dismiss(), SHOWN_MS)
}

export function announceFailure(error: unknown): void {
  toast.value = { text: errorMessage(error), failed: true }
}

export const Toast = () => (
  <div class="toasts" role="status">
    {toast.value && (
      <div class="toast">
        <Icon name={toast.value.failed ? 'alert' : 'check'} />
        <span>
          <Prose text={toast.value.text} />
        </span>
        {toast.value.failed && (
          <button type="button" onClick={dismiss}>
            Dismiss
          </button>
        )}
      </div>
    )}
  </div>
)
