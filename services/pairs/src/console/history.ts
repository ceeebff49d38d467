import { limitedLog } from '@tandem/admin/console/limited-log';
import type { AdminContext } from '@tandem/admin/context';
import { readTopic } from '@tandem/admin/read-topic';
import { Refused } from '@tandem/admin/refused';
import { type PairCommand, type PairHistory, type PairName, type Range, RANGES_MS } from '@tandem/api/pairs';
import type { TallyRow } from '@tandem/dedup';
import type { LogRecord, RecordReader } from '@tandem/log';
import { commandRecord, type Election, isSettings } from '@tandem/records';
import { neverBack } from '@tandem/runtime/time';
import { z } from 'zod';

import type { PairsConfig } from '../config.ts';
import { readLedger, sumRows, switchesOf } from '../ledger/ledger.ts';
import { haTopics } from '../topics.ts';

const QUERY = z.object({ range: z.enum(Object.keys(RANGES_MS) as Range[]).default('1h') });

const MINUTE_MS = 60_000;
const MIN_KEPT_MS = 2000;
/** A result is kept this many times as long as it took, because a range of the ledger holds all clusters. */
const KEPT_PER_READ = 20;
const MAX_KEPT = 100;
const MAX_READING = 8;
const MAX_COMMANDS = 100;

interface Kept {
  readonly history: Promise<PairHistory>;
  /** Infinite while it is being read. */
  untilMs: number;
}

/** Reads clusters' ledgers and commands. Pages that show the same share a result. */
export class PairHistories {
  readonly #context: AdminContext<PairsConfig>;
  readonly #kept = new Map<string, Kept>();
  readonly #steadyNow: () => number;
  #reading = 0;

  constructor(context: AdminContext<PairsConfig>) {
    this.#context = context;
    this.#steadyNow = neverBack(context.now);
  }

  read({ tenant, cluster }: PairName, elections: readonly Election[], query: URLSearchParams): Promise<PairHistory> {
    const { range } = QUERY.parse(Object.fromEntries(query));
    const now = this.#steadyNow;
    const key = JSON.stringify([tenant, cluster, range, elections.at(-1)?.epoch]);
    const startMs = now();
    const known = this.#kept.get(key);
    if (known !== undefined && startMs < known.untilMs) return known.history;
    if (this.#reading >= MAX_READING) throw new Refused(503, 'Other histories are being read. This one follows.');
    const fromMs = Math.floor((this.#context.now() - RANGES_MS[range]) / MINUTE_MS) * MINUTE_MS;
    const kept: Kept = { history: this.#load({ tenant, cluster, range, fromMs }, elections), untilMs: Infinity };
    const keep = (keptMs: number): void => {
      this.#reading--;
      kept.untilMs = now() + Math.max(MIN_KEPT_MS, keptMs);
    };
    this.#reading++;
    kept.history.then(
      () => keep(Math.min(KEPT_PER_READ * (now() - startMs), 2 * MINUTE_MS)),
      () => keep(0),
    );
    this.#kept.delete(key);
    this.#kept.set(key, kept);
    for (const oldest of [...this.#kept.keys()].slice(0, -MAX_KEPT)) this.#kept.delete(oldest);
    return kept.history;
  }

  clear(): void {
    this.#kept.clear();
  }

  async #load(request: HistoryRequest, elections: readonly Election[]): Promise<PairHistory> {
    const { log, config, stopping } = this.#context;
    const reader = limitedLog(log, [stopping]);
    const topics = haTopics(config().stream.kafka.topic_prefix);
    const [{ rows }, commands] = await Promise.all([
      readLedger(reader, topics, request),
      readCommands(reader, topics.commands, request),
    ]);
    const inRange = elections.filter(({ electedAtMs }) => electedAtMs >= request.fromMs);
    const seams = switchesOf(inRange, rows).map(({ election, ...counts }) => ({ epoch: election.epoch, ...counts }));
    return { range: request.range, ledger: sumRows(rows, 'replica').map(replicaLedger), seams, commands };
  }
}

interface HistoryRequest extends PairName {
  readonly range: Range;
  readonly fromMs: number;
}

function replicaLedger({
  replica,
  samples,
  emitted,
  caughtUp,
  filled,
  dropped,
}: TallyRow): PairHistory['ledger'][number] {
  const reasons = Object.entries(dropped).map(([reason, count]) => ({ reason, samples: count }));
  const byCount = reasons.toSorted((a, b) => b.samples - a.samples);
  return { replica: replica ?? '', received: samples, emitted, caughtUp, filled, dropped: byCount };
}

async function readCommands(reader: RecordReader, topic: string, request: HistoryRequest): Promise<PairCommand[]> {
  const commands: PairCommand[] = [];
  const apply = (record: LogRecord): void => {
    const decoded = isSettings(record.headers) ? undefined : commandRecord.decode(record);
    if (decoded?.ok !== true) return;
    const { tenant, cluster, id, command, replica, by, why, outcome, epoch } = decoded.value;
    if (tenant !== request.tenant || cluster !== request.cluster) return;
    // Log time, unlike the clock of the operator's host, can be compared with the times of elections.
    commands.push({ id, command, replica, by, why, outcome, epoch, atMs: record.timestampMs });
    if (commands.length > MAX_COMMANDS) commands.shift();
  };
  await readTopic(reader, { topic, fromMs: request.fromMs, apply });
  return commands.toSorted((a, b) => a.atMs - b.atMs);
}
