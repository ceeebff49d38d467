import { html, type Html, timestamp, webLink } from './html.ts';
import { newSilenceLink } from './matcher-text.ts';
import type { AlertView } from './views.ts';

type Labels = Readonly<Record<string, string>>;

export interface AlertListing {
  /** Unix ms. */
  readonly nowMs: number;
  /** Labels that the group heading already shows. */
  readonly groupLabels?: Labels;
  /** Alert names by fingerprint, used to name inhibiting alerts. */
  readonly names?: ReadonlyMap<string, string>;
  /** Returns the link target for a label. */
  readonly link?: (name: string, value: string) => string;
}

/** Renders each alert's summary, labels, other annotations, start time and reasons for suppression. */
export function alertList(alerts: readonly AlertView[], listing: AlertListing): Html {
  return html`<ul class="alerts">
    ${alerts.map((alert) => alertItem(alert, listing))}
  </ul>`;
}

function alertItem(alert: AlertView, { nowMs, groupLabels = {}, names, link }: AlertListing): Html {
  const { labels, annotations, startsAt, generatorURL, status } = alert;
  const { summary, ...others } = annotations;
  const distinctLabels = Object.fromEntries(
    Object.entries(labels).filter(([name]) => !Object.hasOwn(groupLabels, name)),
  );
  return html`<li class="${status.state}">
    <h3>${labels['alertname'] ?? 'Alert'} <span class="state">${status.state}</span></h3>
    ${summary === undefined ? undefined : html`<p>${webLink(summary, summary)}</p>`}
    <p class="labels">${labelChips(distinctLabels, link)}</p>
    ${annotationList(others)}
    <p class="quiet">
      since ${timestamp(startsAt, nowMs)}${reasons(alert, names)}
      ${generatorURL === undefined ? undefined : html` · ${webLink(generatorURL, 'source')}`} ·
      <a href="${newSilenceLink(labels)}">silence</a>
    </p>
  </li>`;
}

export function labelChips(labels: Labels, link?: AlertListing['link']): readonly Html[] {
  return Object.entries(labels).map(([name, value]) => {
    const caption = `${name}="${value}"`;
    return link === undefined
      ? html`<code>${caption}</code> `
      : html`<a href="${link(name, value)}"><code>${caption}</code></a> `;
  });
}

function annotationList(annotations: Labels): Html | undefined {
  const entries = Object.entries(annotations);
  if (entries.length === 0) return undefined;
  return html`<dl>
    ${entries.map(
      ([name, value]) =>
        html`<dt>${name}</dt>
          <dd>${webLink(value, value)}</dd>`,
    )}
  </dl>`;
}

function reasons(
  { status: { silencedBy, inhibitedBy, mutedBy } }: AlertView,
  names: AlertListing['names'],
): readonly Html[] {
  return [
    ...silencedBy.map(
      (id) => html` · silenced by <a href="#/silences/${encodeURIComponent(id)}">${id.slice(0, 8)}</a>`,
    ),
    ...inhibitedBy.map((source) => html` · inhibited by ${names?.get(source) ?? source}`),
    ...mutedBy.map((name) => html` · muted by ${name}`),
  ];
}
