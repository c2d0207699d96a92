/**
 * A dialog for an action without input, which previews the action's effect as soon as it opens. Only the preview that
 * was shown last can be confirmed.
 */
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { errorMessage } from '../../base/error-message.ts'
import { RequestError } from '../request.ts'
import { Dialog, type Submission } from './dialog.tsx'
import { Loading, Notice } from './layout.tsx'
import { Prose } from './prose.tsx'

interface PreviewDialogProps<Preview> {
  readonly title: string
  readonly confirm: string
  readonly wide?: boolean
  read(): Promise<Preview>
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
  const { read, canConfirm = () => true, onConfirm, children, confirm, ...dialog } = props
  const [{ preview, problem, isLoading }, setState] = useState<{
    preview?: Preview
    problem?: string
    isLoading?: boolean
  }>({ isLoading: true })
  const load = (): void => {
    setState({ isLoading: true })
    read().then(
      (answer) => setState({ preview: answer }),
      (error) => setState({ problem: errorMessage(error) }),
    )
  }
  useEffect(load, [])
  const onSubmit = async (submission: Submission) => {
    if (preview === undefined) {
      load()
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
      confirm={problem === undefined ? confirm : 'Preview again'}
      disabled={isLoading === true || (preview !== undefined && !canConfirm(preview))}
      onSubmit={onSubmit}
    >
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
