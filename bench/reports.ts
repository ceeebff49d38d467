import type { Report } from '@tandem/system-tests/harness/report/report';
import { machineText } from '@tandem/testing';

import { type AggregatesResult, renderAggregates } from './aggregates/benchmark.ts';
import { type AlertingResult, renderAlerting } from './alerting/benchmark.ts';
import { type AlertsResult, renderAlerts } from './alerts/benchmark.ts';
import { type DedupResult, renderDedup } from './dedup/benchmark.ts';
import { type EmailResult, renderEmail } from './email/benchmark.ts';
import { type OwnEventsResult, renderOwnEvents } from './events/own/report.ts';
import { type EventsResult, renderEvents } from './events/report.ts';
import { type FederateResult, renderFederate } from './federate/benchmark.ts';
import { type HistoryResult, renderHistory } from './history/benchmark.ts';
import { type IngestResult, renderIngest } from './ingest/cost.ts';
import { type IngestGrowthResult, renderIngestGrowth } from './ingest/growth.ts';
import { type IngestLatencyResult, renderIngestLatency } from './ingest/latency.ts';
import { type IngestMemoryResult, renderIngestMemory } from './ingest/memory.ts';
import { type IngestOtlpResult, renderIngestOtlp } from './ingest/otlp.ts';
import { type PacedResult, renderPaced } from './paced/report.ts';
import { type PathResult, renderPath } from './path/report.ts';
import { renderScale, type ScaleResult } from './path/scale.ts';
import { renderRollup, type RollupResult } from './rollup/benchmark.ts';
import { renderSlos, type SloResult } from './rollup/slo/benchmark.ts';
import { renderWide, type WideResult } from './rollup/wide/benchmark.ts';
import { renderWaits, type WaitsResult } from './rollup/wide/waits.ts';
import { renderScaleOut, type ScaleOutResult } from './scale-out/report.ts';
import { renderStart, type StartResult } from './start/benchmark.ts';
import { renderTopic, type TopicResult } from './topic/benchmark.ts';

interface Results {
  readonly paced: PacedResult;
  readonly events: EventsResult;
  readonly 'own-events': OwnEventsResult;
  readonly path: PathResult;
  readonly scale: ScaleResult;
  readonly 'scale-out': ScaleOutResult;
  readonly ingest: IngestResult;
  readonly 'ingest-latency': IngestLatencyResult;
  readonly 'ingest-growth': IngestGrowthResult;
  readonly 'ingest-memory': IngestMemoryResult;
  readonly 'ingest-otlp': IngestOtlpResult;
  readonly aggregates: AggregatesResult;
  readonly topic: TopicResult;
  readonly dedup: DedupResult;
  readonly alerts: AlertsResult;
  readonly alerting: AlertingResult;
  readonly email: EmailResult;
  readonly history: HistoryResult;
  readonly rollup: RollupResult;
  readonly 'rollup-slo': SloResult;
  readonly 'rollup-wide': WideResult;
  readonly 'rollup-waits': WaitsResult;
  readonly federate: FederateResult;
  readonly start: StartResult;
}

const REPORTS: { [Name in keyof Results]: [title: string, render: (result: Results[Name]) => readonly string[]] } = {
  paced: ["At a sender's pace", renderPaced],
  events: ['Events', renderEvents],
  'own-events': ["Tandem's own events", renderOwnEvents],
  path: ['From pair to store', renderPath],
  scale: ['Ten times the size', renderScale],
  'scale-out': ['Scaling out', renderScaleOut],
  ingest: ['Ingest', renderIngest],
  'ingest-latency': ['Ingest latency', renderIngestLatency],
  'ingest-growth': ['Ingest scaling', renderIngestGrowth],
  'ingest-memory': ['Ingest memory', renderIngestMemory],
  'ingest-otlp': ['OTLP', renderIngestOtlp],
  aggregates: ['Cost of aggregates', renderAggregates],
  topic: ['Writing to a Kafka topic', renderTopic],
  dedup: ['Dedup', renderDedup],
  alerts: ['Alerts', renderAlerts],
  alerting: ['Alerting rules', renderAlerting],
  email: ['Email', renderEmail],
  history: ['Notification history', renderHistory],
  rollup: ['Roll-ups', renderRollup],
  'rollup-slo': ['SLOs', renderSlos],
  'rollup-wide': ['Wide rules', renderWide],
  'rollup-waits': ['Requests beside a wide rule', renderWaits],
  federate: ['Federation', renderFederate],
  start: ['Start time', renderStart],
};

export type Result = Results[keyof Results];

export function reportOf<Name extends keyof Results>(result: Results[Name] & { readonly benchmark: Name }): Report {
  const [title, render] = REPORTS[result.benchmark];
  const { measuredAt, memoryBytes, pinned } = result.environment;
  const machine = `${machineText(result.environment)}, ${(memoryBytes / 2 ** 30).toFixed(0)} GiB`;
  const footer = `Measured on ${measuredAt.slice(0, 10)}: ${machine}, ${pinned ? '' : 'not '}pinned.`;
  return { title, blocks: [...render(result), footer], result };
}
