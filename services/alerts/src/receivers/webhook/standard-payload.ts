import { type FlushedAlert, type LabelSet, type Notification } from '@tandem/alertmanager';

import { formatGoJson, formatGoStruct } from '../go/json.ts';
import { quoteMeta } from '../go/quote-meta.ts';
import { formatGoTime, ZERO_TIME } from '../go/time.ts';

export interface StandardPayloadOptions {
  /** `--web.external-url`. */
  readonly externalUrl: string;
  /** Alerts beyond this number are truncated and counted. 0 means no limit. */
  readonly maxAlerts: number;
}

/**
 * Builds the version 4 webhook payload, byte for byte as Alertmanager 0.34 does. The status and the common labels and
 * annotations are computed after truncation.
 */
export function standardPayload(
  notification: Notification,
  { externalUrl, maxAlerts }: StandardPayloadOptions,
): string {
  const { target, groupLabels, routeLabels, reason } = notification;
  const alerts = maxAlerts > 0 ? notification.alerts.slice(0, maxAlerts) : notification.alerts;
  const isFiring = alerts.some(({ resolved }) => !resolved);
  const json = formatGoStruct([
    ['receiver', formatGoJson(quoteMeta(target.receiver))],
    ['status', formatGoJson(isFiring ? 'firing' : 'resolved')],
    ['alerts', `[${alerts.map(formatAlert).join(',')}]`],
    ['notification_reason', formatGoJson(reason)],
    ['groupLabels', formatGoJson(groupLabels)],
    ['commonLabels', formatGoJson(common(alerts.map(({ labels }) => labels)))],
    ['commonAnnotations', formatGoJson(common(alerts.map(({ annotations }) => annotations)))],
    ['routeLabels', formatGoJson(routeLabels)],
    ['externalURL', formatGoJson(externalUrl)],
    ['version', '"4"'],
    ['groupKey', formatGoJson(target.groupKey)],
    ['truncatedAlerts', formatGoJson(notification.alerts.length - alerts.length)],
  ]);
  return `${json}\n`;
}

function formatAlert(alert: FlushedAlert): string {
  const { labels, annotations, startsAtMs, endsAtMs, resolved, generatorUrl, fingerprint } = alert;
  return formatGoStruct([
    ['status', formatGoJson(resolved ? 'resolved' : 'firing')],
    ['labels', formatGoJson(labels)],
    ['annotations', formatGoJson(annotations)],
    ['startsAt', formatGoJson(formatGoTime(startsAtMs))],
    ['endsAt', formatGoJson(resolved ? formatGoTime(endsAtMs) : ZERO_TIME)],
    ['generatorURL', formatGoJson(generatorUrl)],
    ['fingerprint', formatGoJson(fingerprint)],
  ]);
}

/**
 * Returns the pairs of the first set that all others share. As in Alertmanager, a missing value equals an empty one.
 */
function common([first, ...others]: readonly LabelSet[]): LabelSet {
  const kept = [...(first ?? [])].filter(([name, value]) => others.every((set) => (set.get(name) ?? '') === value));
  return new Map(kept);
}
