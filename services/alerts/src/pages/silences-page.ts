import { formatMatchers, type Matcher } from '@tandem/alertmanager';

import { alertList } from './alert-list.ts';
import { html, type Html, pluralize, timestamp } from './html.ts';
import { matchersText, matcherViews } from './matcher-text.ts';
import type { AlertView, SilenceView } from './views.ts';

/** Maximum number of silences shown per state. */
const MAX_SHOWN = 500;
/** Maximum number of matching alerts shown for a silence. */
const MAX_EXAMPLES = 20;
/** The durations offered for a new silence. */
const DURATIONS: readonly (readonly [hours: number, caption: string])[] = [
  [1, '1 hour'],
  [2, '2 hours'],
  [4, '4 hours'],
  [8, '8 hours'],
  [24, '1 day'],
  [72, '3 days'],
  [168, '1 week'],
];

/** Renders the filter form and the silences by state. */
export function silencesPage(matchers: readonly Matcher[], silences: readonly SilenceView[], nowMs: number): Html {
  const filter = matchers.length === 0 ? '' : formatMatchers(matchers);
  return html`<h1 tabindex="-1">Silences</h1>
    <form data-hash="/silences" role="search">
      <label class="field wide">Matchers of the silence <input name="filter" value="${filter}" /></label>
      <button>Show</button>
      <a class="button" href="#/silences/new">New silence</a>
    </form>
    ${silences.length === 0 ? html`<p>No silences.</p>` : undefined}
    ${['active', 'pending', 'expired'].map((state) => stateSection(state, silences, nowMs))}`;
}

function stateSection(state: string, silences: readonly SilenceView[], nowMs: number): Html {
  const matching = silences.filter(({ status }) => status.state === state);
  if (matching.length === 0) return html``;
  const more = matching.length > MAX_SHOWN ? html`<p>The first ${MAX_SHOWN} are shown.</p>` : undefined;
  return html`<section>
    <h2 class="capital">${state} <span class="count">${matching.length}</span></h2>
    ${more}
    <ul>
      ${matching.slice(0, MAX_SHOWN).map((silence) => summary(silence, nowMs))}
    </ul>
  </section>`;
}

function summary(silence: SilenceView, nowMs: number): Html {
  const { id, matchers, status } = silence;
  return html`<li class="${status.state}">
    <p>
      <a href="#/silences/${encodeURIComponent(id)}"><code>${matchersText(matchers)}</code></a>
    </p>
    ${about(silence, nowMs)}
  </li>`;
}

/** Renders the comment, the author and the relevant times. */
function about({ comment, createdBy, startsAt, endsAt, status }: SilenceView, nowMs: number): Html {
  const start = status.state === 'pending' ? html`starts ${timestamp(startsAt, nowMs)}, ` : undefined;
  return html`<p>${comment}</p>
    <p class="quiet">
      ${createdBy} · ${start}${status.state === 'expired' ? 'ended' : 'ends'} ${timestamp(endsAt, nowMs)}
    </p>`;
}

/** Renders a silence, the alerts it matches and its Expire button. */
export function silencePage(silence: SilenceView, alerts: readonly AlertView[], nowMs: number): Html {
  const { id, matchers, status } = silence;
  const text = matchersText(matchers);
  const again = `#/silences/new?${new URLSearchParams({ filter: text }).toString()}`;
  const expire = html`<button type="button" data-expire="${id}">Expire</button>`;
  return html`<h1 tabindex="-1">Silence <span class="state">${status.state}</span></h1>
    <p><code>${text}</code></p>
    ${about(silence, nowMs)}
    <p class="quiet">ID <code>${id}</code></p>
    <p class="actions">
      ${status.state === 'expired' ? undefined : expire}
      <a class="button" href="${again}">New silence with these matchers</a>
    </p>
    ${affected(alerts, nowMs)}`;
}

/** Renders the form for a new silence. It asks for matchers first, then previews them and asks for the rest. */
export function newSilencePage(matchers: readonly Matcher[], alerts: readonly AlertView[], nowMs: number): Html {
  const filter = matchers.length === 0 ? '' : formatMatchers(matchers);
  return html`<h1 tabindex="-1">New silence</h1>
    <form data-hash="/silences/new">
      <label class="field wide"
        >Matchers <input name="filter" value="${filter}" placeholder='{alertname="…"}' required
      /></label>
      <button>Show what they match</button>
    </form>
    ${matchers.length === 0 ? undefined : details(matchers)}
    ${matchers.length === 0 ? undefined : affected(alerts, nowMs)}`;
}

function details(matchers: readonly Matcher[]): Html {
  const [first, ...others] = DURATIONS.map(([hours, caption]) => html`<option value="${hours}">${caption}</option>`);
  return html`<form data-silence="${JSON.stringify(matcherViews(matchers))}">
    <label class="field"
      >Duration
      <select name="hours">
        ${first}${others}
      </select></label
    >
    <label class="field">Creator <input name="createdBy" required autocomplete="username" /></label>
    <label class="field wide">Comment <input name="comment" required /></label>
    <button>Create</button>
    <p role="alert"></p>
  </form>`;
}

function affected(alerts: readonly AlertView[], nowMs: number): Html {
  const more = alerts.length > MAX_EXAMPLES ? html`<p>The first ${MAX_EXAMPLES} are shown.</p>` : undefined;
  return html`<section>
    <h2>${pluralize(alerts.length, 'alert')} ${alerts.length === 1 ? 'matches' : 'match'} now</h2>
    ${more} ${alertList(alerts.slice(0, MAX_EXAMPLES), { nowMs })}
  </section>`;
}
