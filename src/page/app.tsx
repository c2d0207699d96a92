import { useEffect, useRef } from 'preact/hooks'
import { outage, useOverview } from './live.ts'
import { closeDialog, OpenDialog } from './parts/dialog.tsx'
import { Icon, Logo } from './parts/icon.tsx'
import { Empty, Notice, View } from './parts/layout.tsx'
import { Toast } from './parts/toast.tsx'
import { route } from './route.ts'
import { logOut, session } from './session.ts'
import { momentOf, now } from './time.ts'
import { Cluster } from './views/cluster.tsx'
import { Clusters } from './views/clusters.tsx'
import { Events } from './views/events.tsx'
import { Leases } from './views/leases.tsx'
import { Login } from './views/login.tsx'
import { Report } from './views/operation-report.tsx'
import { Pool, Pools } from './views/pools.tsx'

const SECTIONS = { pools: 'Pools', leases: 'Leases', clusters: 'Clusters', events: 'Events' }

export function App() {
  const current = session.value
  const { section, name } = route.value
  const main = useRef<HTMLElement>(null)
  const path = `${section}/${name}`
  const shown = useRef(path)
  useEffect(() => {
    // Focus moves to the new view, because the focused link may be gone and a screen reader should begin there.
    if (shown.current !== path) main.current?.focus({ preventScroll: true })
    shown.current = path
    scrollTo(0, 0)
    return closeDialog
  }, [path, current.state])
  if (current.state === 'starting') return null
  if (current.state === 'out') return <Login why={current.why} />
  return (
    <>
      <Header identity={current.identity} />
      <main ref={main} tabIndex={-1}>
        <Outage />
        <Section key={`${current.identity} ${path}`} section={section} name={name} />
      </main>
      <OpenDialog />
      <Toast />
    </>
  )
}

function Section({ section, name }: { section: string; name: string }) {
  if (section === 'pools') return name ? <Pool name={name} /> : <Pools />
  if (section === 'clusters') return name ? <Cluster name={name} /> : <Clusters />
  if (section === 'operations' && name) return <Report name={name} />
  if (section === 'leases') return <Leases />
  if (section === 'events') return <Events />
  return <NotFound />
}

function NotFound() {
  // This view needs no data, but without a stream the header could not tell whether Kobe answers.
  useOverview({ collections: 'clusters' })
  return (
    <View title="Not found">
      <Empty title="There is no such view">
        Check the address, or go to the <a href="#/pools">pools</a>.
      </Empty>
    </View>
  )
}

const Outage = () => (
  <div class="outage" role="status">
    {outage.value && (
      <Notice tone="warn">
        {outage.value} What you see may be out of date, and its times stopped at {momentOf(now.value)}. The page keeps
        trying to connect.
      </Notice>
    )}
  </div>
)

function Header({ identity }: { identity: string }) {
  return (
    <header class="top">
      <a class="brand" href="#/pools">
        <Logo /> Kobe
      </a>
      <nav aria-label="Sections">
        {Object.entries(SECTIONS).map(([section, title]) => (
          <a key={section} href={`#/${section}`} aria-current={section === route.value.section ? 'page' : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <div class="account">
        <span class={outage.value ? 'pulse warn' : 'pulse good'}>{outage.value ? 'Reconnecting' : 'Live'}</span>
        <span class="identity">{identity}</span>
        <button type="button" class="quiet" aria-label="Switch theme" title="Switch theme" onClick={switchTheme}>
          <Icon name="theme" />
        </button>
        <button type="button" class="quiet" aria-label="Log out" title="Log out" onClick={() => logOut()}>
          <Icon name="leave" />
        </button>
      </div>
    </header>
  )
}

const THEME_KEY = 'kobe.theme'
const { style } = document.documentElement
style.colorScheme = localStorage.getItem(THEME_KEY) ?? ''

/** Switches between light and dark. Switching back to the system's theme clears the stored choice. */
function switchTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'
  const next = (style.colorScheme || system) === 'dark' ? 'light' : 'dark'
  style.colorScheme = next === system ? '' : next
  localStorage.setItem(THEME_KEY, style.colorScheme)
}
