// Texts with links in them. They come from users, so only a web address or an entry of the runbook becomes a link.
import type { Annotation } from '@tandem/api/alerts';
import type { ComponentChildren, JSX } from 'preact';

import { linkTo } from '../../live/address.ts';
import { Sentence } from '../../ui/times.tsx';

export function isWebAddress(text: string): boolean {
  return /^https?:\/\/\S+$/iu.test(text) && URL.canParse(text);
}

/** Tandem's own alerting rules name their entry by its path, under which the console's server has the runbook. */
export function isLink(value: string): boolean {
  return isWebAddress(value) || /^docs\/runbook\.md#tandem[a-z]+$/u.test(value);
}

interface WebLinkProps {
  readonly to: string;
  readonly isButton?: boolean;
  readonly children: ComponentChildren;
}

export function WebLink({ to, isButton = false, children }: WebLinkProps): JSX.Element {
  return (
    <a class={isButton ? 'button' : undefined} href={to} title={to} target="_blank" rel="noopener noreferrer">
      <bdi>{children}</bdi>
    </a>
  );
}

/** An address within a sentence does not end in punctuation. */
const ADDRESS = /(https?:\/\/[^\s<>"]*[^\s<>".,;:!?')])/iu;

export function LinkedText({ text }: { readonly text: string }): JSX.Element {
  return (
    <bdi>{text.split(ADDRESS).map((part) => (isWebAddress(part) ? <WebLink to={part}>{part}</WebLink> : part))}</bdi>
  );
}

/** The summary comes first, and needs no name. An annotation that is an address becomes a link with its name. */
export function Annotations({ annotations }: { readonly annotations: readonly Annotation[] }): JSX.Element {
  const place = ([name, value]: Annotation): number => (name === 'summary' ? 0 : 1 + Number(isLink(value)));
  return (
    <>
      {annotations
        .toSorted((a, b) => place(a) - place(b))
        .map(([name, value]) =>
          isLink(value) ? (
            <WebLink key={name} to={value}>
              {name}
            </WebLink>
          ) : (
            <span key={name} class={name === 'summary' ? 'annotation' : 'annotation muted'}>
              {name !== 'summary' && name !== 'description' && <bdi>{name}: </bdi>}
              <LinkedText text={value} />
            </span>
          ),
        )}
    </>
  );
}

const SILENCE = /((?<=silenced by (?:[\da-f-]{36}, )*)[\da-f-]{36})/u;

/** Shows a sentence of `tandem nflog` with links to its silences. */
export function Reason({ text }: { readonly text: string }): JSX.Element {
  const parts = text
    .split(SILENCE)
    .map((part, index) =>
      index % 2 === 0 ? <Sentence text={part} /> : <a href={linkTo(['silences', part])}>{part.slice(0, 8)}</a>,
    );
  return <bdi>{parts}</bdi>;
}
