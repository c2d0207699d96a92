import { useEffect, useState } from 'preact/hooks'
import { errorMessage } from '../../base/error-message.ts'
import { beginLogin, isLoginOffered } from '../oidc-login.ts'
import { Logo } from '../parts/icon.tsx'
import { Notice } from '../parts/layout.tsx'
import { Prose } from '../parts/prose.tsx'
import { logIn } from '../session.ts'

export function Login({ why }: { why: string | undefined }) {
  const [problem, setProblem] = useState<string>()
  const [hasIssuer, setHasIssuer] = useState(false)
  useEffect(() => {
    // If this request fails, the single sign-on button is hidden and the form still accepts a token.
    isLoginOffered().then(setHasIssuer, () => setHasIssuer(false))
  }, [])
  const signOn = (): void => {
    beginLogin().catch((error) => setProblem(errorMessage(error)))
  }
  const onSubmit = (event: Event & { currentTarget: HTMLFormElement }): void => {
    event.preventDefault()
    const token = `${new FormData(event.currentTarget).get('token')}`.trim()
    logIn(token).catch((error) => setProblem(errorMessage(error)))
  }
  const message = problem ?? why
  return (
    <main class="login">
      <form class="card" onSubmit={onSubmit}>
        <h1 class="brand">
          <Logo /> Log in to Kobe
        </h1>
        <div role="alert">
          {message && (
            <Notice tone="warn">
              <Prose text={message} />
            </Notice>
          )}
        </div>
        {hasIssuer && (
          <p>
            <button type="button" class="primary" onClick={signOn}>
              Log in with single sign-on
            </button>
          </p>
        )}
        <label class="field">
          Token
          <input name="token" type="password" autocomplete="off" required />
        </label>
        <button type="submit" class={hasIssuer ? undefined : 'primary'}>
          Log in
        </button>
        <p class="muted">
          If Kobe runs on this machine, <code>kobe open</code> prints a link that logs you in. Otherwise, ask your
          administrator for a token. The page forgets it when you close the tab.
        </p>
      </form>
    </main>
  )
}
