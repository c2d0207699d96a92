/**
 * A dialog for an action that needs no input, which previews the action's effect as soon as it opens. Only the preview
 * that was shown last can be confirmed, so an edit of an optional field discards it.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { errorMessage } from '../../base/error-message.ts'
import { RequestError } from '../request.ts'
import { Dialog, type Submission, withLabels } from './dialog.tsx'
import { Loading, Notice } from './layout.tsx'
import { Prose } from './prose.tsx'

interface PreviewDialogProps<Preview> {
  readonly title: string
  readonly confirm: string
  readonly wide?: boolean
  /** Optional inputs, which are empty at first. */
  readonly fields?: ComponentChildren
  read(field: Submission['field']): Promise<Preview>
  /** Reports whether the preview may be confirmed. By default, every preview may. */
  canConfirm?(preview: Preview): boolean
  /**
   * Performs the action, and returns the text to announce. It must send the preview's digest, so that the server can
   * refuse a stale preview.
   */
  onConfirm(preview: Preview, submission: Submission): Promise<string>
  children(preview: Preview): ComponentChildren
}

/** Reports whether the server refused an action because its preview is out of date. */
export const isPreviewStale = (error: unknown): boolean =>
  error instanceof RequestError && (error.reason === 'plan_changed' || error.reason === 'pool_changed')

export function PreviewDialog<Preview>(props: PreviewDialogProps<Preview>) {
  const { read, canConfirm = () => true, onConfirm, fields, children, confirm, ...dialog } = props
  const [{ preview, problem, isLoading }, setState] = useState<{
    preview?: Preview
    problem?: string
    isLoading?: boolean
  }>({ isLoading: true })
  const edits = useRef(0)
  const onEdit = (): void => {
    edits.current += 1
    setState({})
  }
  const load = (field: Submission['field']): void => {
    const asked = edits.current
    // An answer that arrives after an edit is dropped, because it previews what the fields no longer say.
    const show = (state: { preview: Preview } | { problem: string }) => asked === edits.current && setState(state)
    setState({ isLoading: true })
    read(field).then(
      (answer) => show({ preview: answer }),
      (error) => show({ problem: withLabels(errorMessage(error), document.querySelector('dialog')) }),
    )
  }
  useEffect(() => load(() => undefined), [])
  const onSubmit = async (submission: Submission) => {
    if (preview === undefined) {
      load(submission.field)
      return undefined
    }
    return await onConfirm(preview, submission).catch((error: unknown) => {
      if (!isPreviewStale(error)) throw error
      const problem = `${errorMessage(error)} Nothing was done.`
      if (!submission.isOpen()) throw new Error(problem)
      // The user has to request the new preview, so that a second click cannot confirm something they have not seen.
      setState({ problem })
      return undefined
    })
  }
  return (
    <Dialog
      {...dialog}
      confirm={isLoading || preview !== undefined ? confirm : 'Preview again'}
      disabled={isLoading === true || (preview !== undefined && !canConfirm(preview))}
      onEdit={onEdit}
      onSubmit={onSubmit}
    >
      {fields}
      {isLoading && <Loading what="the preview" />}
      {problem && (
        <div role="alert">
          <Notice tone="bad">
            <Prose text={problem} />
          </Notice>
        </div>
      )}
      {preview !== undefined && children(preview)}
    </Dialog>
  )
}
