import { render } from 'preact'
import { App } from './app.tsx'
import { resume } from './session.ts'

render(<App />, document.body)
// A link that is pasted into an open tab changes only the fragment.
addEventListener('hashchange', () => location.hash.startsWith('#login=') && resume())
await resume()
