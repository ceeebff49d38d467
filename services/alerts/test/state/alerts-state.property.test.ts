import { describe, expect, it } from '@jest/globals';
import {
  acceptAlert,
  buildRoutes,
  fingerprint as fingerprintOf,
  GroupTable,
  Inhibitor,
  type PostedAlert,
  SilenceTable,
} from '@tandem/alertmanager';
import type { LogRecord } from '@tandem/log';
import { testRuns } from '@tandem/testing';
import * as fc from 'fast-check';

import { ClusterKeys, type EncodedRecord } from '../../src/log/keys.ts';
import { AlertCodec, decodeAlertRecord } from '../../src/state/alert-codec.ts';
import { AlertsState } from '../../src/state/alerts-state.ts';
import { encodeChanges } from '../../src/state/outbox.ts';

const START_MS = 1_700_000_000_000;
const PARTITIONS = 2;
const ROOT = buildRoutes({
  receiver: 'team',
  groupBy: ['alertname'],
  groupWaitMs: 1000,
  groupIntervalMs: 5000,
  matchers: [],
  continue: false,
  muteTimeIntervals: [],
  activeTimeIntervals: [],
  labels: new Map(),
  routes: [],
});
const INTAKE = { resolveTimeoutMs: 3000, mode: 'default', dropLabels: new Set<string>() } as const;

/** A model log that compacts either immediately or never. */
class ModelLog {
  readonly partitions: LogRecord[][] = Array.from({ length: PARTITIONS }, () => []);
  readonly #ends = Array.from({ length: PARTITIONS }, () => 0);
  readonly #compactsAtOnce: boolean;

  constructor(compactsAtOnce: boolean) {
    this.#compactsAtOnce = compactsAtOnce;
  }

  append({ key, value, headers = {} }: EncodedRecord, nowMs: number): void {
    const name = nameOf(key);
    const at = name.length % PARTITIONS;
    const partition = this.partitions[at] ?? [];
    const offset = this.#ends[at] ?? 0;
    this.#ends[at] = offset + 1;
    const timestampMs = Math.max(nowMs, partition.at(-1)?.timestampMs ?? 0);
    const older = this.#compactsAtOnce ? partition.findIndex((record) => nameOf(record.key) === name) : -1;
    if (older !== -1) partition.splice(older, 1);
    partition.push({ offset, timestampMs, key, value, headers });
  }

  compacted(): readonly LogRecord[] {
    return this.partitions.flatMap((records) => {
      const last = new Map(records.map((record) => [nameOf(record.key), record]));
      return [...last.values()];
    });
  }
}

function nameOf(key: Uint8Array | null): string {
  return Buffer.from(key ?? []).toString();
}

/** An instance without timers or I/O. It reads only when the test says so. */
class Reader {
  readonly state: AlertsState;
  readonly codec: AlertCodec;
  readonly groups = new GroupTable(ROOT);
  readonly #next = Array.from({ length: PARTITIONS }, () => 0);
  readonly #log: ModelLog;

  constructor(name: string, log: ModelLog, isNew = true) {
    this.#log = log;
    this.state = new AlertsState(name, new SilenceTable(), 0);
    this.codec = new AlertCodec('main', name);
    if (isNew) this.state.setGrouping({ groups: this.groups, inhibitor: new Inhibitor([]) }, START_MS);
  }

  post(posted: PostedAlert, nowMs: number): void {
    const taken = acceptAlert(posted, nowMs, INTAKE);
    if (taken.ok) this.state.receive(fingerprintOf(taken.value.labels), taken.value, nowMs);
  }

  do(what: 'append' | 'flush' | 'settle' | 'collect', nowMs: number): void {
    if (what === 'append') this.append(nowMs);
    else if (what === 'flush') this.#flush([...this.groups.values()][0]?.id, nowMs);
    else if (what === 'settle') this.state.repairLog(nowMs);
    else this.state.collect(nowMs);
  }

  append(nowMs: number): boolean {
    const { codec, state } = this;
    const written = [...encodeChanges(state.outbox.take(), codec, state.alerts, nowMs)];
    for (const record of written) this.#log.append(record, nowMs);
    return written.length > 0;
  }

  /** Returns whether there was a record to read. */
  read(partition: number): boolean {
    const at = this.#next[partition] ?? 0;
    const record = this.#log.partitions[partition]?.find(({ offset }) => offset >= at);
    if (record === undefined) return false;
    this.#next[partition] = record.offset + 1;
    this.apply(record);
    return true;
  }

  apply(record: LogRecord): void {
    const decoded = decodeAlertRecord(new ClusterKeys('main').decode(record.key) ?? '', record);
    if (decoded.kind === 'unreadable') throw new Error('cannot read what was written');
    this.state.apply(decoded, record.timestampMs);
  }

  /** Returns its alerts, without their update times, and its group openings. */
  known(): unknown {
    const alerts = [...this.state.alerts.entries()].map(([fingerprint, alert]) => ({
      fingerprint,
      startsAtMs: alert.startsAtMs,
      endsAtMs: alert.endsAtMs,
      timeout: alert.timeout,
    }));
    const groups = [...this.state.openings.ids()].map((id) => ({ id, ...this.state.openings.get(id) }));
    return {
      alerts: alerts.toSorted((a, b) => a.fingerprint.localeCompare(b.fingerprint)),
      groups: groups.toSorted((a, b) => a.id.localeCompare(b.id)),
    };
  }

  /** Returns its groups and their timing. */
  ticking(): unknown {
    return [...this.groups.values()]
      .map(({ id, schedule: { openedAtMs, firstStartsAtMs } }) => ({ id, openedAtMs, firstStartsAtMs }))
      .toSorted((a, b) => a.id.localeCompare(b.id));
  }

  /** Simulates a successful flush. */
  #flush(id: string | undefined, nowMs: number): void {
    if (id !== undefined && this.groups.flushed(id, this.groups.alertsAt(id, nowMs))) this.state.groupEnded(id);
  }
}

type Step =
  | {
      readonly kind: 'post';
      readonly to: number;
      readonly name: string;
      readonly n: string;
      readonly lengthMs: number | undefined;
    }
  | { readonly kind: 'read'; readonly by: number; readonly partition: number }
  | { readonly kind: 'append' | 'flush' | 'settle' | 'collect'; readonly by: number }
  | { readonly kind: 'wait'; readonly ms: number };

const by = fc.nat(4);
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('post' as const),
      to: by,
      name: fc.constantFrom('X', 'Yy'),
      n: fc.constantFrom('1', '22'),
      lengthMs: fc.constantFrom(undefined, 0, 500, 2000, 9000),
    }),
  },
  { weight: 8, arbitrary: fc.record({ kind: fc.constant('read' as const), by, partition: fc.nat(PARTITIONS - 1) }) },
  {
    weight: 8,
    arbitrary: fc.record({ kind: fc.constantFrom('append', 'flush', 'settle', 'collect'), by }),
  },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.constantFrom(1, 300, 4000) }) },
);

/** Instances and their log after some steps. */
class Play {
  readonly log: ModelLog;
  readonly readers: readonly Reader[];
  nowMs = START_MS;

  constructor(instances: number, compactsAtOnce = false) {
    this.log = new ModelLog(compactsAtOnce);
    this.readers = Array.from({ length: instances }, (_, index) => new Reader(`i${index}`, this.log));
  }

  do(one: Step): void {
    this.nowMs += one.kind === 'wait' ? one.ms : 1;
    if (one.kind === 'wait') return;
    const reader = this.readers[(one.kind === 'post' ? one.to : one.by) % this.readers.length];
    if (reader === undefined) return;
    if (one.kind === 'post') reader.post(posted(one, this.nowMs), this.nowMs);
    else if (one.kind === 'read') reader.read(one.partition);
    else reader.do(one.kind, this.nowMs);
  }

  /** Lets all instances read and append until they are idle. Returns the number of rounds. */
  settle(): number {
    for (let round = 1; round <= 30; round++) {
      this.nowMs += 2000;
      let isQuiet = true;
      for (const reader of this.readers) {
        for (let partition = 0; partition < PARTITIONS; partition++) while (reader.read(partition)) isQuiet = false;
        reader.state.repairLog(this.nowMs);
        if (reader.append(this.nowMs)) isQuiet = false;
      }
      if (isQuiet) return round;
    }
    return Infinity;
  }
}

function posted({ name, n, lengthMs }: Extract<Step, { kind: 'post' }>, nowMs: number): PostedAlert {
  return {
    labels: new Map([
      ['alertname', name],
      ['n', n],
    ]),
    annotations: new Map(),
    startsAtMs: lengthMs === undefined ? undefined : nowMs - 400,
    endsAtMs: lengthMs === undefined ? undefined : nowMs + lengthMs,
    generatorUrl: '',
  };
}

const steps = fc.array(step, { minLength: 1, maxLength: 80 });
/** Two instances take one alert at once, one with an end and one without. */
const TWO_KINDS_OF_POST: Step[] = [
  { kind: 'post', to: 1, name: 'Yy', n: '1', lengthMs: 9000 },
  { kind: 'post', to: 0, name: 'Yy', n: '1', lengthMs: undefined },
  { kind: 'wait', ms: 4000 },
  { kind: 'settle', by: 0 },
];
const instances = fc.integer({ min: 1, max: 5 });

describe('with arbitrary posts and read delays', () => {
  it('all instances converge and stop writing', async () => {
    await fc.assert(
      fc.property(instances, fc.boolean(), steps, (count, compactsAtOnce, todo) => {
        const play = new Play(count, compactsAtOnce);
        for (const one of todo) play.do(one);
        expect(play.settle()).toBeLessThan(30);
        const [first, ...others] = play.readers;
        for (const other of others) expect(other.known()).toEqual(first?.known());
      }),
      { numRuns: testRuns(500), examples: [[3, true, TWO_KINDS_OF_POST]] },
    );
  });

  it("every group's timing matches its opening in the log", async () => {
    await fc.assert(
      fc.property(instances, fc.boolean(), steps, (count, compactsAtOnce, todo) => {
        const play = new Play(count, compactsAtOnce);
        for (const one of todo) play.do(one);
        play.settle();
        for (const reader of play.readers) {
          for (const { id, schedule } of reader.groups.values()) {
            expect(reader.state.openings.get(id)).toMatchObject({
              openedAtMs: schedule.openedAtMs,
              firstStartsAtMs: schedule.firstStartsAtMs,
            });
          }
        }
      }),
      { numRuns: testRuns(350) },
    );
  });

  it('a new instance rebuilds the same state from the compacted log', async () => {
    await fc.assert(
      fc.property(instances, fc.boolean(), steps, (count, compactsAtOnce, todo) => {
        const play = new Play(count, compactsAtOnce);
        for (const one of todo) play.do(one);
        play.settle();
        const late = new Reader('late', play.log, false);
        for (const record of play.log.compacted()) late.apply(record);
        expect(late.known()).toEqual(play.readers[0]?.known());
      }),
      { numRuns: testRuns(500) },
    );
  });
});

describe('when every instance reads each post before the next', () => {
  it('the state equals that of a single instance, whichever instance receives a post', async () => {
    const post = fc.record({
      kind: fc.constant('post' as const),
      to: by,
      name: fc.constant('X'),
      n: fc.constantFrom('1', '22'),
      lengthMs: fc.constantFrom(undefined, 0, 500, 2000, 9000),
    });
    await fc.assert(
      fc.property(instances, fc.array(fc.tuple(post, fc.constantFrom(100, 1500, 5000))), (count, posts) => {
        const one = new Play(1);
        const many = new Play(count);
        for (const play of [one, many]) {
          for (const [each, pauseMs] of posts) {
            play.do(each);
            for (const reader of play.readers) reader.append(play.nowMs);
            for (const reader of play.readers) {
              for (let partition = 0; partition < PARTITIONS; partition++) while (reader.read(partition));
            }
            play.do({ kind: 'wait', ms: pauseMs });
          }
        }
        expect(many.readers.map((reader) => reader.known())).toEqual(many.readers.map(() => one.readers[0]?.known()));
      }),
      { numRuns: testRuns(170) },
    );
  });
});
