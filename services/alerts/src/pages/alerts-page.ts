import { formatMatchers, type Matcher } from '@tandem/alertmanager';

import { alertList, type AlertListing, labelChips } from './alert-list.ts';
import { html, type Html, pluralize } from './html.ts';
import type { GroupView } from './views.ts';

/** Maximum number of alerts on the page. The rest are only counted. */
const MAX_SHOWN = 1000;

const SUPPRESSIONS = ['silenced', 'inhibited', 'muted'] as const;

interface AlertsQuery extends Readonly<Record<(typeof SUPPRESSIONS)[number], boolean>> {
  readonly matchers: readonly Matcher[];
  readonly receiver: string;
}

/** Renders the filter form and the alerts by group. */
export function alertsPage(query: AlertsQuery, groups: readonly GroupView[], nowMs: number): Html {
  const total = groups.reduce((sum, { alerts }) => sum + alerts.length, 0);
  const count = total === 0 ? 'No alerts.' : `${pluralize(total, 'alert')} in ${pluralize(groups.length, 'group')}.`;
  const more = total > MAX_SHOWN ? ` The first ${MAX_SHOWN} are shown. Use a filter to see the rest.` : '';
  const listing: AlertListing = {
    nowMs,
    names: alertNames(groups),
    link: (name, value) => linkTo({ ...query, matchers: withLabel(query, name, value) }),
  };
  return html`<h1 tabindex="-1">Alerts</h1>
    ${form(query)}
    <p>${count}${more} ${hiddenNotice(query)}</p>
    ${firstAlerts(groups).map((group) => groupSection(group, listing))}`;
}

function form({ matchers, receiver, ...flags }: AlertsQuery): Html {
  const filter = matchers.length === 0 ? '' : formatMatchers(matchers);
  return html`<form data-hash="/alerts" role="search">
    <label class="field wide">Matchers <input name="filter" value="${filter}" placeholder='{alertname="…"}' /></label>
    <label class="field">Receiver (regular expression) <input name="receiver" value="${receiver}" /></label>
    <fieldset>
      <legend>Also show</legend>
      ${SUPPRESSIONS.map((name) => box(name, flags[name]))}
    </fieldset>
    <button>Show</button>
  </form>`;
}

function box(name: string, checked: boolean): Html {
  const state = checked ? html` checked` : undefined;
  return html`<label class="choice"><input type="checkbox" name="${name}" value="true" ${state} /> ${name}</label>`;
}

/** Notes which alerts are hidden, so that a suppressed alert is not mistaken for a resolved one. */
function hiddenNotice(query: AlertsQuery): Html | undefined {
  const names = SUPPRESSIONS.filter((name) => !query[name]);
  if (names.length === 0) return undefined;
  const all = linkTo({ ...query, silenced: true, inhibited: true, muted: true });
  return html`<span class="quiet">Hidden: ${names.join(', ')} alerts. <a href="${all}">Show all</a></span>`;
}

function firstAlerts(groups: readonly GroupView[]): readonly GroupView[] {
  let remaining = MAX_SHOWN;
  return groups.flatMap((group) => {
    const alerts = group.alerts.slice(0, remaining);
    remaining -= alerts.length;
    return alerts.length === 0 ? [] : [{ ...group, alerts }];
  });
}

function groupSection({ labels, receiver, alerts }: GroupView, listing: AlertListing): Html {
  return html`<section>
    <h2>${receiver.name} <span class="labels">${labelChips(labels, listing.link)}</span></h2>
    ${alertList(alerts, { ...listing, groupLabels: labels })}
  </section>`;
}

function alertNames(groups: readonly GroupView[]): ReadonlyMap<string, string> {
  const alerts = groups.flatMap((group) => group.alerts);
  return new Map(alerts.map(({ fingerprint, labels }) => [fingerprint, labels['alertname'] ?? fingerprint]));
}

function withLabel({ matchers }: AlertsQuery, name: string, value: string): readonly Matcher[] {
  const matcher: Matcher = { type: '=', name, value, matches: (other) => other === value };
  return [...matchers.filter((existing) => existing.name !== name), matcher];
}

function linkTo(query: AlertsQuery): string {
  const parameters = new URLSearchParams();
  if (query.matchers.length > 0) parameters.set('filter', formatMatchers(query.matchers));
  if (query.receiver !== '') parameters.set('receiver', query.receiver);
  for (const flag of SUPPRESSIONS) if (query[flag]) parameters.set(flag, 'true');
  return `#/alerts?${parameters.toString()}`;
}
