/** Dialogs that ask for confirmation before an action. If the server refuses, the dialog shows why and keeps the user's input. */

import { signal } from '@preact/signals'
import { type ComponentChildren, Fragment, type RefObject } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { errorMessage } from '../../base/error-message.ts'
import { RequestError } from '../request.ts'
import { Notice } from './layout.tsx'
import { Prose } from './prose.tsx'
import { announce, announceFailure } from './toast.tsx'

/** The open dialog. It is kept here because the row that opened it may disappear at any time. */
const opened = signal<{ readonly dialog: ComponentChildren } | null>(null)

export const OpenDialog = () => <Fragment key={opened.value}>{opened.value?.dialog}</Fragment>

export function closeDialog(): void {
  opened.value = null
}

/** Moves the focus to the view. A keyboard user would otherwise start again at the top of the page when a focused button goes. */
const focusView = (): void => document.querySelector('main')?.focus({ preventScroll: true })

export function Action(props: { label: string; primary?: boolean; dialog: ComponentChildren }) {
  const button = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => {
    const own = button.current
    return () => {
      if (document.activeElement === own) focusView()
    }
  }, [])
  return (
    <button
      ref={button}
      type="button"
      class={props.primary ? 'primary' : undefined}
      onClick={() => {
        opened.value = { dialog: props.dialog }
      }}
    >
      {props.label}
    </button>
  )
}

export interface Submission {
  /** Returns the trimmed text of a form field, or undefined if it is empty. */
  field(name: string): string | undefined
  /** A key that stays the same until the user edits the input, so that a retry does nothing twice. */
  readonly idempotencyKey: string
  /** Reports whether the dialog is still open. The user can close it while its request is on the way. */
  isOpen(): boolean
}

interface DialogProps {
  readonly title: string
  readonly confirm: string
  readonly danger?: boolean
  readonly wide?: boolean
  readonly disabled?: boolean
  readonly children?: ComponentChildren
  onEdit?(): void
  /** Returns what to announce when the dialog closes, or undefined to keep it open. */
  onSubmit(submission: Submission): Promise<string | undefined>
}

const newKey = (): string => crypto.getRandomValues(new Uint32Array(4)).join('-')

/** Replaces the API's names of a form's fields with their labels. A name that is an ordinary word is replaced only as the subject of a sentence. */
export function withLabels(message: string, dialog: HTMLDialogElement | null): string {
  const inputs = [...(dialog?.querySelectorAll<HTMLInputElement>('input[type=text]') ?? [])]
  return inputs.reduce((text, { name, labels }) => {
    const label = labels?.[0]?.textContent?.replace(' (optional)', '') ?? name
    if (label.toLowerCase().includes(name)) return text
    const start = /^[a-z]+$/.test(name) ? '(?<=^|\\. )' : ''
    return text.replace(new RegExp(`${start}\`?\\b${name}\\b\`?`, 'gi'), `"${label}"`)
  }, message)
}

/** The refusals which mean that the dialog's text is no longer true. The user has to open it again to see the new one. */
const STALE_REASONS = ['lease_changed', 'freezes_changed']

function useSubmit({ title, onSubmit, onEdit }: DialogProps, dialog: RefObject<HTMLDialogElement | null>) {
  const [state, setState] = useState<{ isBusy?: boolean; isStale?: boolean; problem?: string }>({})
  const key = useRef(newKey())
  const isOpen = () => dialog.current?.open === true
  const fail = (error: unknown): void => {
    const isStale = error instanceof RequestError && STALE_REASONS.includes(error.reason ?? '')
    if (isOpen()) setState({ isStale, problem: withLabels(errorMessage(error), dialog.current) })
    else announceFailure(`${title.replace(/\?$/, '')}: ${errorMessage(error)}`)
  }
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const data = new FormData(form)
    const field = (name: string) => `${data.get(name) ?? ''}`.trim() || undefined
    setState({ isBusy: true })
    const outcome = await onSubmit({ field, idempotencyKey: key.current, isOpen })
    setState({})
    if (outcome === undefined) return
    dialog.current?.close()
    announce(outcome)
  }
  const handlers = {
    onSubmit(event: Event & { currentTarget: HTMLFormElement }) {
      event.preventDefault()
      if (!state.isBusy) submit(event.currentTarget).catch(fail)
    },
    onInput() {
      key.current = newKey()
      onEdit?.()
    },
  }
  return { ...state, handlers }
}

/** Ignores the second click of a double click, which would confirm the dialog's next step before the user has seen it. */
function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail > 1) event.preventDefault()
}

export function Dialog(props: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const close = () => dialog.current?.close()
  const { isBusy, isStale, problem, handlers } = useSubmit(props, dialog)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const [opening] = useState(opened.peek())
  // The browser fires `close` asynchronously. A click may have opened the next dialog by then, and that one must stay open.
  const onClose = (): void => {
    if (opened.peek() !== opening) return
    closeDialog()
    if (!document.activeElement?.closest('main, header')) focusView()
  }
  return (
    <dialog ref={dialog} class={props.wide ? 'wide' : undefined} aria-labelledby="dialog-title" onClose={onClose}>
      <form {...handlers}>
        <h2 id="dialog-title">{props.title}</h2>
        {!isStale && props.children}
        <div class="tools">
          <div role="alert">
            {problem && (
              <Notice tone="bad">
                <Prose text={problem} />
              </Notice>
            )}
          </div>
          <button type="button" onClick={close}>
            Close
          </button>
          <button
            type="submit"
            class={props.danger ? 'danger' : 'primary'}
            disabled={props.disabled || isStale}
            aria-busy={isBusy}
            onClick={ignoreSecondClick}
          >
            {props.confirm}
          </button>
        </div>
      </form>
    </dialog>
  )
}

interface FieldProps {
  /** The name of the field in the HTTP API, so that an error can be shown with the label instead. */
  readonly name: string
  readonly label: string
  readonly placeholder?: string | undefined
  readonly defaultValue?: string
  readonly required?: boolean
}

export const Field = ({ label, ...input }: FieldProps) => (
  <label class="field">
    {label}
    <input type="text" autocomplete="off" spellcheck={false} {...input} />
  </label>
)
