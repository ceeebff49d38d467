import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { MIB } from '@tandem/system-tests/harness/measure/process-usage';
import type { KafkaProcess } from '@tandem/testing';

import { withBroker } from '../ingest/tandem-subject.ts';
import { OTHER_BUILD } from '../paced/report.ts';
import type { Encoding } from '../path/relays.ts';
import { eventsOfPair } from './events.ts';
import { SERIES_PER_POD } from './exporter.ts';
import { type Program, type ProgramChoice, startProgram } from './program.ts';
import type { EventsResult, EventsRun } from './report.ts';
import { runEvents, type RunOptions } from './run.ts';

export const EVENT_SUBJECTS = ['tandem-embedded', 'tandem-kafka', 'vmagent-dedup'] as const;

export interface EventsOptions extends RunOptions {
  /** Series per replica, of all pairs together. */
  readonly series: readonly number[];
  readonly subjects: readonly (typeof EVENT_SUBJECTS)[number][];
  /** Each Tandem runs once with each of these. */
  readonly encodings: readonly Encoding[];
  /** The pairs of `many-die`. */
  readonly clusters: number;
  readonly shards: number | undefined;
  readonly limitMib: number | undefined;
  /** Another build's command, which runs on each chosen log beside this one. */
  readonly against: string | undefined;
}

/** A shard with this many series keeps its pace while a request takes up to 120 ms. */
export const SERIES_PER_SHARD = 250_000;

/** Measures what failovers, restarts and outages cost beside a healthy minute, and what the store sees of them. */
export async function benchEvents(options: EventsOptions): Promise<EventsResult> {
  const environment = { ...(await describeEnvironment()), pinned: false };
  const { warmUpSeconds, seconds, limitMib } = options;
  const stages = [
    { ...options, clusters: 1, events: eventsOfPair(options.events) },
    { ...options, events: options.events.filter((id) => id === 'many-die') },
  ].filter(({ events }) => events.length > 0);
  const runs: EventsRun[] = [];
  for (const series of options.series) {
    for (const stage of stages) {
      const measure = (broker?: KafkaProcess): Promise<EventsRun> => measureStage(series, stage, broker);
      runs.push(await (options.subjects.includes('tandem-kafka') ? withBroker(measure) : measure()));
    }
  }
  return { benchmark: 'events', environment, warmUpSeconds, seconds, limitMib, runs };
}

async function measureStage(series: number, stage: EventsOptions, broker?: KafkaProcess): Promise<EventsRun> {
  const { clusters, shards = Math.ceil(series / clusters / SERIES_PER_SHARD) } = stage;
  const pods = Math.max(clusters, Math.ceil(series / SERIES_PER_POD));
  const programs: Program[] = [];
  try {
    for (const choice of choicesOf(stage, broker)) programs.push(await startProgram(choice, stage.report));
    return await runEvents(programs, { clusters, pods, shards }, stage);
  } finally {
    await Promise.all(programs.map((program) => program.stop()));
  }
}

function choicesOf(options: EventsOptions, broker?: KafkaProcess): readonly ProgramChoice[] {
  const { subjects, encodings, against, limitMib } = options;
  return subjects.flatMap((subject): readonly ProgramChoice[] => {
    if (subject === 'vmagent-dedup') return [{ name: 'vmagent' }];
    const isKafka = subject === 'tandem-kafka';
    return encodings.flatMap((encoding) => {
      const name = `${isKafka ? 'Kafka' : 'embedded'}${encoding === 'compact' ? ', compact' : ''}`;
      const tandem = { broker: isKafka ? broker : undefined, encoding, limitBytes: (limitMib ?? Infinity) * MIB };
      const other = { name: `${name}, ${OTHER_BUILD}`, tandem: { ...tandem, script: against } };
      return against === undefined ? [{ name, tandem }] : [{ name, tandem }, other];
    });
  });
}
