import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useId } from 'preact/hooks';

import type { Loaded } from '../live/hooks.ts';

interface PageProps {
  readonly title: string;
  /** Badges or buttons beside the title. */
  readonly aside?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Page({ title, aside, children }: PageProps): JSX.Element {
  useEffect(() => {
    document.title = `${title} · Tandem`;
  }, [title]);
  return (
    <>
      <div class="heading">
        <h1>{title}</h1>
        {aside}
      </div>
      {children}
    </>
  );
}

export function Card({ title, aside, children }: PageProps): JSX.Element {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <div class="heading">
        <h2 id={id}>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

/** Says why there is nothing to show, and what would change that. */
export function Empty({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return <div class="empty">{children}</div>;
}

export function Problem({ children }: { readonly children: ComponentChildren }): JSX.Element {
  return (
    <p class="notice failing" role="alert">
      {children}
    </p>
  );
}

interface WhenLoadedProps<Result> {
  readonly view: Loaded<Result>;
  readonly children: (result: Result) => ComponentChildren;
}

export function WhenLoaded<Result>({ view: { result, error }, children }: WhenLoadedProps<Result>): JSX.Element {
  if (error !== undefined) return <Problem>{error}</Problem>;
  if (result !== undefined) return <>{children(result)}</>;
  return (
    <p class="empty" role="status" aria-busy="true">
      Loading…
    </p>
  );
}

interface TabsProps {
  readonly label: string;
  readonly tabs: readonly { readonly name: string; readonly link: string; readonly isCurrent: boolean }[];
}

/** Links to the sections of a page. */
export function Tabs({ label, tabs }: TabsProps): JSX.Element {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ name, link, isCurrent }) => (
        <a key={name} href={link} aria-current={isCurrent ? 'page' : undefined}>
          {name}
        </a>
      ))}
    </nav>
  );
}
