import type { Finding, Health } from '@tandem/api/common';
import type { ComponentChildren, JSX } from 'preact';

import { Snippet } from './controls.tsx';
import { Sentence } from './times.tsx';

/** Its text must say what its colour does. */
export function Badge({
  health,
  children,
}: {
  readonly health: Health;
  readonly children: ComponentChildren;
}): JSX.Element {
  return <span class={`badge ${health}`}>{children}</span>;
}

/** A small chart from zero up. It is decoration, so the current figure must stand beside it. */
export function Sparkline({ values }: { readonly values: readonly number[] }): JSX.Element {
  const top = Math.max(1e-9, ...values);
  const points = values.map((value, at) => `${(at / Math.max(1, values.length - 1)) * 100},${23 - (value / top) * 21}`);
  return (
    <svg class="sparkline" viewBox="0 0 100 24" preserveAspectRatio="none" aria-hidden="true">
      {values.length > 1 && <polygon points={`0,24 ${points.join(' ')} 100,24`} />}
      <polyline points={points.join(' ')} />
    </svg>
  );
}

export function Findings({ findings }: { readonly findings: readonly Finding[] }): JSX.Element {
  return (
    <ul class="findings">
      {findings.map(({ health, problem, remedy, paste, link }) => (
        <li key={problem}>
          <Badge health={health}>{health}</Badge>
          <div>
            <strong>
              {link === undefined ? (
                <Sentence text={problem} />
              ) : (
                <a href={link}>
                  <Sentence text={problem} />
                </a>
              )}
            </strong>
            <p class="muted">
              <Sentence text={remedy} />
            </p>
            {paste !== undefined && <Snippet label="Lines to paste" text={paste} />}
          </div>
        </li>
      ))}
    </ul>
  );
}

/** Shows label pairs as chips. */
export function Labels({ labels }: { readonly labels: readonly (readonly [string, string])[] }): JSX.Element {
  return (
    <span class="labels">
      {labels.map(([name, value]) => (
        <span class="label" key={name}>
          <span class="muted">{name}=</span>
          <bdi>{value}</bdi>
        </span>
      ))}
    </span>
  );
}
