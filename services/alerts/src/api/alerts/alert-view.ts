import { matchesAll, type Alert, type Matcher } from '@tandem/alertmanager';

import { jsonLabels, jsonText, jsonTexts, jsonTime } from '../json/render-json.ts';
import { flagOf } from '../http/parameters.ts';
import { type AlertSuppression, type ApiBackend } from '../backend.ts';

export interface AlertFilter {
  readonly matchers: readonly Matcher[];
  readonly active: boolean;
  readonly silenced: boolean;
  readonly inhibited: boolean;
}

export function alertFilterOf(query: URLSearchParams, matchers: readonly Matcher[]): AlertFilter {
  return {
    matchers,
    active: flagOf(query, 'active'),
    silenced: flagOf(query, 'silenced'),
    inhibited: flagOf(query, 'inhibited'),
  };
}

/** Returns the alert's suppression status, or `undefined` if the alert is resolved or filtered out. */
export function shownSuppression(
  alert: Alert,
  filter: AlertFilter,
  backend: Pick<ApiBackend, 'now' | 'suppressionOf'>,
): AlertSuppression | undefined {
  if (alert.endsAtMs < backend.now() || !matchesAll(filter.matchers, alert.labels)) return undefined;
  const suppression = backend.suppressionOf(alert);
  const { silencedBy, inhibitedBy } = suppression;
  if (!filter.silenced && silencedBy.length > 0) return undefined;
  if (!filter.inhibited && inhibitedBy.length > 0) return undefined;
  return !filter.active && silencedBy.length === 0 && inhibitedBy.length === 0 ? undefined : suppression;
}

export interface ShownAlert {
  readonly alert: Alert;
  readonly fingerprint: string;
  readonly receivers: readonly string[];
  readonly suppression: AlertSuppression;
  /** Names of the time intervals that mute the enclosing group. */
  readonly mutedBy: readonly string[];
}

/** Renders a `gettableAlert`. */
export function renderAlert({ alert, fingerprint: id, receivers, suppression, mutedBy }: ShownAlert): string {
  const { silencedBy, inhibitedBy } = suppression;
  const suppressed = silencedBy.length > 0 || inhibitedBy.length > 0 || mutedBy.length > 0;
  const names = receivers.map((name) => `{"name":${jsonText(name)}}`).join(',');
  return (
    `{"annotations":${jsonLabels(alert.annotations)},"endsAt":${jsonTime(alert.endsAtMs)},"fingerprint":"${id}",` +
    `"receivers":[${names}],"startsAt":${jsonTime(alert.startsAtMs)},` +
    `"status":{"inhibitedBy":${jsonTexts(inhibitedBy)},"mutedBy":${jsonTexts(mutedBy)},` +
    `"silencedBy":${jsonTexts(silencedBy)},"state":"${suppressed ? 'suppressed' : 'active'}"},` +
    `"updatedAt":${jsonTime(alert.updatedAtMs)},` +
    (alert.generatorUrl === '' ? '' : `"generatorURL":${jsonText(alert.generatorUrl)},`) +
    `"labels":${jsonLabels(alert.labels)}}`
  );
}
