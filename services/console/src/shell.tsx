import type { Scope } from '@tandem/api/session';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

import { useAddress } from './live/address.ts';
import { useIsConnectionLost, useView } from './live/hooks.ts';
import { storage } from './live/storage.ts';
import { AlertsPage, alertIn } from './pages/alerts/alerts-page.tsx';
import { OverviewPage } from './pages/overview/overview-page.tsx';
import { PairsPage } from './pages/pairs/pairs-page.tsx';
import { RulesPage } from './pages/rules/rules-page.tsx';
import { AlertsStatusPage } from './pages/system/alerts-status.tsx';
import { SystemPage } from './pages/system/system-page.tsx';
import { Empty, Page, Problem } from './ui/page.tsx';
import { TimeZoneNote } from './ui/times.tsx';

interface PageEntry {
  readonly name: string;
  /** It shows the addresses that begin with any of these. Some are those of Alertmanager's links. */
  readonly segments: readonly [string, ...string[]];
  readonly Content: () => JSX.Element;
}

const PAGES_BY_SCOPE: Readonly<Record<Scope, readonly PageEntry[]>> = {
  all: [
    { name: 'Overview', segments: [''], Content: OverviewPage },
    { name: 'HA pairs', segments: ['pairs'], Content: PairsPage },
    { name: 'Alerts', segments: ['alerts', 'silences', 'notifications', 'history'], Content: AlertsPage },
    { name: 'Rules', segments: ['rules'], Content: RulesPage },
    { name: 'System', segments: ['system', 'status'], Content: SystemPage },
  ],
  alerts: [
    { name: 'Alerts', segments: ['alerts', 'silences', 'notifications', 'history', ''], Content: AlertsPage },
    { name: 'Status', segments: ['status', 'system'], Content: AlertsStatusPage },
  ],
};
const PAGES = PAGES_BY_SCOPE[document.documentElement.dataset['scope'] as Scope];

export function Shell(): JSX.Element {
  const address = useAddress();
  const { path } = address;
  const section = alertIn(address) === undefined ? (path[0] ?? '') : 'alerts';
  const current = PAGES.find(({ segments }) => segments.includes(section));
  const Content = current?.Content ?? NotFound;
  const { user, maySteer } = useView('session', {}).result ?? {};
  const main = useFocusOnNavigation(path.join('/'));
  useEffect(listenForKeys, []);
  return (
    <>
      <header class="top">
        <button type="button" class="skip" onClick={() => main.current?.focus()}>
          Skip to the content
        </button>
        <a class="brand" href="#/">
          <img src="console/icon.svg" alt="" width="22" height="22" />
          Tandem
        </a>
        <nav aria-label="Pages">
          {PAGES.map((page, index) => (
            <a
              key={page.name}
              href={`#/${page.segments[0]}`}
              aria-current={page === current ? 'page' : undefined}
              aria-keyshortcuts={`Alt+${index + 1}`}
              title={`Alt+${index + 1}`}
            >
              {page.name}
            </a>
          ))}
        </nav>
        <div class="row">
          {typeof user === 'string' && <span class="muted">{maySteer === true ? user : `${user} (read only)`}</span>}
          <ThemeButton />
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        {useIsConnectionLost() && (
          <Problem>Tandem cannot be reached, so this page is out of date. Reconnecting…</Problem>
        )}
        <Content />
      </main>
      <footer>
        <TimeZoneNote />
      </footer>
    </>
  );
}

/** Moves the focus to a new page, as loading a document would. */
function useFocusOnNavigation(place: string): { readonly current: HTMLElement | null } {
  const main = useRef<HTMLElement>(null);
  const shown = useRef(place);
  useEffect(() => {
    if (shown.current === place) return;
    shown.current = place;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [place]);
  return main;
}

/** Alt with a digit opens a page, and `/` focuses its filter. */
function listenForKeys(): () => void {
  const onKey = (event: KeyboardEvent): void => {
    if (event.ctrlKey || event.metaKey || (event.target as Element).closest('input, textarea, select, dialog, .editor'))
      return;
    const page = event.altKey ? PAGES.find((_, index) => event.code === `Digit${index + 1}`) : undefined;
    const filter = event.key === '/' ? document.querySelector<HTMLElement>('input[type=search]') : null;
    if (page !== undefined) location.hash = `#/${page.segments[0]}`;
    filter?.focus();
    if (page !== undefined || filter !== null) event.preventDefault();
  };
  addEventListener('keydown', onKey);
  return () => removeEventListener('keydown', onKey);
}

const THEMES = ['auto', 'light', 'dark'];
const THEME_KEY = 'tandem-theme';

function ThemeButton(): JSX.Element {
  const [theme, setTheme] = useState(() => storage()?.getItem(THEME_KEY) ?? 'auto');
  document.documentElement.dataset['theme'] = theme;
  const next = (): void => {
    const chosen = THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length] ?? 'auto';
    storage()?.setItem(THEME_KEY, chosen);
    setTheme(chosen);
  };
  return (
    <button type="button" class="quiet" onClick={next}>
      Theme: {theme}
    </button>
  );
}

function NotFound(): JSX.Element {
  return (
    <Page title="Not found">
      <Empty>
        This address has no page. Go to the <a href="#/">first page</a>.
      </Empty>
    </Page>
  );
}
