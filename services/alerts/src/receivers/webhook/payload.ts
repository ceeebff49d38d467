import {
  failure,
  type FlushedAlert,
  type LabelSet,
  type Notification,
  type Outcome,
  success,
} from '@tandem/alertmanager';
import { type AnyValue, readAnyValue } from '@tandem/alertmanager/config';

import { formatGoJson, formatGoStruct, formatGoTime, type GoValue, quoteMeta, ZERO_TIME } from '../common/go-format.ts';

interface StandardPayloadOptions {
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
  const shared = [...(first ?? [])].filter(([name, value]) => others.every((set) => (set.get(name) ?? '') === value));
  return new Map(shared);
}

/**
 * Encodes a custom `payload` as JSON. As in Alertmanager, a string that parses as another YAML type is replaced by
 * that value, and non-string keys are dropped. Fails for templates and for values that JSON cannot represent.
 */
export function customPayload(payload: AnyValue): Outcome<string> {
  try {
    return success(`${formatGoJson(toGoValue(payload))}\n`);
  } catch (error) {
    if (error instanceof UnsupportedPayload) return failure(error.message);
    throw error;
  }
}

class UnsupportedPayload extends Error {}

function toGoValue(value: AnyValue): GoValue {
  if (typeof value === 'string') return convertText(value);
  if (typeof value === 'number') {
    if (Number.isFinite(value)) return value;
    throw new UnsupportedPayload('payload has a number that JSON cannot represent');
  }
  if (value === null || typeof value !== 'object') return value;
  if (!isMap(value)) return value.map(toGoValue);
  const named = new Map<string, GoValue>();
  for (const [name, item] of value) if (typeof name === 'string') named.set(rejectTemplate(name), toGoValue(item));
  return named;
}

function convertText(text: string): GoValue {
  const parsed = readAnyValue(rejectTemplate(text));
  if (parsed === undefined || typeof parsed === 'string') return text;
  return toGoValue(parsed);
}

function rejectTemplate(text: string): string {
  if (text.includes('{{')) throw new UnsupportedPayload('payload is a template');
  return text;
}

function isMap(value: Extract<AnyValue, object>): value is Extract<AnyValue, ReadonlyMap<unknown, unknown>> {
  return value instanceof Map;
}
