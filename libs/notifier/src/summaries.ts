import type { LogRecord } from '@tandem/log';
import { labelsKey } from '@tandem/promql';
import { HEADER } from '@tandem/records';
import { groupNameOf } from '@tandem/rules/groups';
import { type SnapshotDecoder, stateOf } from '@tandem/rules/snapshots';

/** The summaries of all tenants that a group has written for one time. */
interface Last {
  readonly timeMs: number;
  readonly records: Pick<LogRecord, 'value' | 'headers'>[];
  appendedAtMs: number;
  /** Its firing alerts by tenant and labels. They are decoded only if an alert has moved. */
  firing: ReadonlySet<string> | undefined;
}

const decoder = new TextDecoder();

/** Keeps the last summaries of each group, by its `file;name`. */
export class Summaries {
  readonly #byGroup = new Map<string, Last>();
  readonly #newDecoder: () => SnapshotDecoder;

  constructor(newDecoder: () => SnapshotDecoder) {
    this.#newDecoder = newDecoder;
  }

  add({ key, value, headers, timestampMs }: LogRecord): void {
    const group = groupNameOf(decoder.decode(key ?? undefined));
    const timeMs = Number(headers[HEADER.maxTimestampMs]);
    const known = this.#byGroup.get(group);
    const records = known?.timeMs === timeMs ? known.records : [];
    records.push({ value, headers });
    this.#byGroup.set(group, { timeMs, records, appendedAtMs: timestampMs, firing: undefined });
  }

  /** Returns when a group has last written one (Unix ms), or −∞. */
  appendedAtMs(group: string): number {
    return this.#byGroup.get(group)?.appendedAtMs ?? -Infinity;
  }

  /**
   * Checks whether a group's last summary lists an alert as firing. The summary counts only if rollup wrote it for a
   * time after `afterMs`, because it may have evaluated the alert's cluster for that same time after writing it.
   */
  hasFiring(group: string, tenant: string, alertKey: string, afterMs: number): boolean {
    const last = this.#byGroup.get(group);
    if (last === undefined || last.timeMs <= afterMs) return false;
    last.firing ??= this.#firingIn(last);
    return last.firing.has(`${tenant}\n${alertKey}`);
  }

  #firingIn({ records }: Last): ReadonlySet<string> {
    const pieces = this.#newDecoder();
    const keys = records
      .flatMap((record) => pieces.add(record) ?? [])
      .flatMap(({ tenant, rules }) =>
        rules
          .flatMap(({ alerts }) => alerts.filter((alert) => stateOf(alert) === 'firing'))
          .map(({ labels }) => `${tenant}\n${labelsKey(labels)}`),
      );
    return new Set(keys);
  }
}
