import { ElectionTable } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';

/** A verdict, abbreviated as in the conformance table. */
export type ShortVerdict = 'ok' | 'dup' | 'many' | 'empty';

const SHORT_VERDICTS = {
  'too-many-clusters': 'many',
  standby: 'dup',
  'no-samples': 'empty',
} as const;

/** Returns settings without jitter or a cluster limit. Timeouts are in seconds. */
export function settingsOf(
  updateTimeout: number,
  failoverTimeout: number,
  more: Partial<ElectionSettings> = {},
): ElectionSettings {
  return {
    ...DEFAULT_ELECTION_SETTINGS,
    updateTimeoutMs: updateTimeout * 1000,
    updateTimeoutJitterMs: 0,
    failoverTimeoutMs: failoverTimeout * 1000,
    maxClusters: 0,
    ...more,
  };
}

/** Drives an election table in the notation of the conformance table. Times are in seconds. */
export class ClusterLog {
  readonly table: ElectionTable;

  constructor(settings: ElectionSettings, table?: ElectionTable) {
    this.table = table ?? new ElectionTable(settings);
  }

  /** Judges a record from `[tenant/]cluster/replica`. */
  check(seconds: number, name: string, sampleTime = seconds): ShortVerdict {
    const [replica = '', cluster = '', tenant = 'user'] = name.split('/').reverse();
    const timestampMs = seconds * 1000;
    this.table.advance(timestampMs);
    const decision = this.table.judge({
      tenant,
      clusterId: `${tenant}/${cluster}`,
      replica,
      timestampMs,
      minTimestampMs: sampleTime * 1000,
      maxTimestampMs: sampleTime * 1000,
    });
    return decision.verdict === 'drop' ? SHORT_VERDICTS[decision.reason] : 'ok';
  }

  /** Returns the elected replica and its receivedAt, such as `r1@0.5`, or `none`. */
  elected(name: string): string {
    const [cluster = '', tenant = 'user'] = name.split('/').reverse();
    const state = this.table.get(`${tenant}/${cluster}`);
    return state?.kind === 'elected' ? `${state.replica}@${state.receivedAtMs / 1000}` : 'none';
  }

  /** Returns the last announced receivedAt. */
  announced(name: string): number | undefined {
    const [cluster = '', tenant = 'user'] = name.split('/').reverse();
    const state = this.table.get(`${tenant}/${cluster}`);
    return state?.kind === 'elected' ? state.announcedAtMs / 1000 : undefined;
  }
}
