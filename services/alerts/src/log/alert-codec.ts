import { type Alert, type GroupOpening } from '@tandem/alertmanager';
import { alertGroupRecord, alertRecord, alertsKey } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { type Written } from './written.ts';

export type DecodedAlertRecord =
  | { readonly kind: 'alert'; readonly fingerprint: string; readonly alert: Alert; readonly receivedBy: string }
  | { readonly kind: 'alert-forgotten'; readonly fingerprint: string }
  | { readonly kind: 'group-opened'; readonly id: string; readonly opening: GroupOpening; readonly openedBy: string }
  | { readonly kind: 'group-ended'; readonly id: string }
  | { readonly kind: 'unreadable'; readonly problem: string };

/** Fingerprints are hexadecimal, so an alert's key never has this prefix. */
const GROUP = 'group/';

/** Encodes and decodes one cluster's records in the `alerts` topic. */
export class AlertCodec {
  readonly #cluster: string;
  readonly #instance: string;
  readonly #prefix: string;
  readonly #decoder = new TextDecoder();

  constructor(cluster: string, instance: string) {
    this.#cluster = cluster;
    this.#instance = instance;
    this.#prefix = this.#decoder.decode(alertsKey(cluster, ''));
  }

  alert(fingerprint: string, alert: Alert): Written {
    const { labels, annotations, ...rest } = alert;
    const encoded = alertRecord.encode({
      ...rest,
      labels: Object.fromEntries(labels),
      annotations: Object.fromEntries(annotations),
      receivedBy: this.#instance,
    });
    return { key: alertsKey(this.#cluster, fingerprint), ...encoded };
  }

  alertForgotten(fingerprint: string): Written {
    return { key: alertsKey(this.#cluster, fingerprint), value: null };
  }

  groupOpened(id: string, { openedAtMs, firstStartsAtMs, followsMs }: GroupOpening): Written {
    const opening = { openedAtMs, firstStartsAtMs, followsMs };
    const encoded = alertGroupRecord.encode({ groupId: id, ...opening, openedBy: this.#instance });
    return { key: alertsKey(this.#cluster, GROUP + id), ...encoded };
  }

  groupEnded(id: string): Written {
    return { key: alertsKey(this.#cluster, GROUP + id), value: null };
  }

  /** Returns `undefined` for a record of another cluster. */
  decode(record: LogRecord): DecodedAlertRecord | undefined {
    const text = record.key === null ? '' : this.#decoder.decode(record.key);
    if (!text.startsWith(this.#prefix)) return undefined;
    const what = text.slice(this.#prefix.length);
    return what.startsWith(GROUP) ? decodeGroup(record, what.slice(GROUP.length)) : decodeAlert(record, what);
  }
}

function decodeAlert(record: LogRecord, fingerprint: string): DecodedAlertRecord {
  if (record.value === null) return { kind: 'alert-forgotten', fingerprint };
  const decoded = alertRecord.decode(record);
  if (!decoded.ok) return { kind: 'unreadable', problem: decoded.problem };
  const { labels, annotations, receivedBy, ...rest } = decoded.value;
  const alert = { ...rest, labels: mapOf(labels), annotations: mapOf(annotations) };
  return { kind: 'alert', fingerprint, alert, receivedBy };
}

function decodeGroup(record: LogRecord, id: string): DecodedAlertRecord {
  if (record.value === null) return { kind: 'group-ended', id };
  const decoded = alertGroupRecord.decode(record);
  if (!decoded.ok) return { kind: 'unreadable', problem: decoded.problem };
  const { openedAtMs, firstStartsAtMs, followsMs, openedBy } = decoded.value;
  return { kind: 'group-opened', id, opening: { openedAtMs, firstStartsAtMs, followsMs }, openedBy };
}

function mapOf(texts: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(texts));
}
