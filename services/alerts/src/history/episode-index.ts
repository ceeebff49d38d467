import { TENANT_LABEL } from '@tandem/alertmanager';
import type { Episode } from '@tandem/records';

import { inSlices } from '../time/slices.ts';
import { AlertHistory } from './alert-history.ts';
import { FactTable } from './facts.ts';

/** The alerts of one name and tenant. */
export interface NameHistory {
  readonly alertname: string;
  readonly tenant: string;
  /** By fingerprint. The one with the oldest news comes first. */
  readonly alerts: Map<string, AlertHistory>;
  bytes: number;
}

interface EpisodeIndexOptions {
  /** Estimated memory. */
  readonly maxBytes: number;
  readonly onEvicted: (alertname: string) => void;
}

const NAME_BYTES = 400;
/** Eviction sorts the names, so it makes room for more than one record. */
const EVICTED_SHARE = 0.01;

export function nameKey(labels: Episode['labels']): string {
  return `${labels[TENANT_LABEL] ?? ''}\0${labels['alertname'] ?? ''}`;
}

/** Holds the history in memory. When it is full, the largest name loses its oldest alerts. */
export class EpisodeIndex {
  readonly #options: EpisodeIndexOptions;
  readonly #names = new Map<string, NameHistory>();
  readonly #facts = new FactTable();
  #bytes = 0;

  constructor(options: EpisodeIndexOptions) {
    this.#options = options;
  }

  get bytes(): number {
    return this.#bytes + this.#facts.bytes;
  }

  /** Returns a copy of the list, which later records do not reorder. */
  names(): readonly NameHistory[] {
    return [...this.#names.values()];
  }

  add(fingerprint: string, record: Episode, appendedAtMs: number): void {
    const name = this.#nameOf(record.labels);
    const known = name.alerts.get(fingerprint);
    const alert = known ?? new AlertHistory(fingerprint, record.labels);
    const bytesBefore = known?.bytes ?? 0;
    alert.add(record, appendedAtMs, this.#facts);
    name.alerts.delete(fingerprint);
    name.alerts.set(alert.fingerprint, alert);
    this.#count(name, alert.bytes - bytesBefore);
    if (this.bytes > this.#options.maxBytes) this.#evict();
  }

  /** Forgets the episodes that were last seen before a time. */
  async expire(timeMs: number): Promise<void> {
    for (const [key, name] of [...this.#names]) {
      await inSlices([...name.alerts.values()], (alert) => {
        if (name.alerts.get(alert.fingerprint) === alert) this.#drop(key, name, alert, timeMs);
      });
    }
  }

  #nameOf(labels: Episode['labels']): NameHistory {
    const key = nameKey(labels);
    const known = this.#names.get(key);
    if (known !== undefined) return known;
    const name = {
      alertname: labels['alertname'] ?? '',
      tenant: labels[TENANT_LABEL] ?? '',
      alerts: new Map(),
      bytes: 0,
    };
    this.#names.set(key, name);
    this.#count(name, NAME_BYTES + 2 * key.length);
    return name;
  }

  #evict(): void {
    const wantedBytes = this.#options.maxBytes * (1 - EVICTED_SHARE);
    for (const [key, name] of [...this.#names].sort(([, a], [, b]) => b.bytes - a.bytes)) {
      for (const alert of name.alerts.values()) {
        if (this.bytes <= wantedBytes) return;
        this.#drop(key, name, alert, Infinity);
        this.#options.onEvicted(name.alertname);
      }
    }
  }

  #drop(key: string, name: NameHistory, alert: AlertHistory, beforeMs: number): void {
    const bytesBefore = alert.bytes;
    alert.dropBefore(beforeMs, this.#facts);
    this.#count(name, (alert.size === 0 ? 0 : alert.bytes) - bytesBefore);
    if (alert.size === 0) name.alerts.delete(alert.fingerprint);
    if (name.alerts.size > 0) return;
    this.#names.delete(key);
    this.#count(name, -name.bytes);
  }

  #count(name: NameHistory, bytes: number): void {
    name.bytes += bytes;
    this.#bytes += bytes;
  }
}
