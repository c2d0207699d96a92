import { render } from 'preact'
import { App } from './app.tsx'
import { resume } from './session.ts'

render(<App />, document.body)
// A login link that is pasted into an open tab changes only the fragment, and does not reload the page.
addEventListener('hashchange', () => location.hash.startsWith('#login=') && resume())
await resume()
