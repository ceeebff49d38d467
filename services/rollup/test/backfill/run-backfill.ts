import { MemoryLog } from '@tandem/log/memory';
import { QueryClient } from '@tandem/query-api';

import { Backfill, type BackfillOptions, type BackfillResult } from '../../src/backfill/backfill.ts';
import { selectionsOf } from '../../src/backfill/selections.ts';
import { longWindowsIn } from '../../src/past/beginnings.ts';
import { type Pipeline, SETTINGS } from '../pipeline.ts';

interface RunOptions extends Partial<BackfillOptions> {
  /** The run is interrupted after this many spans. */
  readonly spans?: number;
  readonly isForced?: boolean;
  readonly usesRecorded?: boolean;
}

/** Fills the long windows of a pipeline's rules from a store. */
export async function runBackfill(pipeline: Pipeline, url: string, options: RunOptions = {}): Promise<BackfillResult> {
  const { spans, isForced = false, usesRecorded = true } = options;
  const controller = new AbortController();
  const common = { now: () => pipeline.nowMs, signal: controller.signal };
  const log = new MemoryLog(pipeline.storage);
  const client = new QueryClient({
    ...common,
    url: new URL(url),
    http: { tls_config: {}, follow_redirects: true, enable_http2: false },
    headers: {},
    timeoutMs: 60_000,
    userAgent: 'test',
    onRetry: () => undefined,
  });
  const backfill = new Backfill({
    ...common,
    log,
    client,
    settings: SETTINGS,
    layout: () => ({ version: 0, spread: [] }),
    selections: selectionsOf(pipeline.groups, usesRecorded),
    windows: longWindowsIn(pipeline.groups),
    tenant: 'anonymous',
    clusterLabel: 'cluster',
    replicaLabel: 'replica',
    dropLabels: [],
    fromMs: 0,
    ...options,
  });
  try {
    const run = await backfill.prepare(isForced);
    return await run(({ done }) => {
      if (done === spans) controller.abort();
    });
  } finally {
    await Promise.all([client.close(), log.close()]);
  }
}
