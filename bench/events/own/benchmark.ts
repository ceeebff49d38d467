import { basename, join } from 'node:path';

import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { ROOT } from '@tandem/testing';

import { OWN_RULES, readGroups } from '../../alerting/rule-files.ts';
import { withBroker } from '../../ingest/tandem-subject.ts';
import { OTHER_BUILD } from '../../paced/report.ts';
import type { Encoding } from '../../path/relays.ts';
import { type EventsOptions, SERIES_PER_SHARD } from '../benchmark.ts';
import { eventsOfServices } from './events.ts';
import type { OwnEventRow, OwnEventsResult } from './report.ts';
import { runOwnEvents, SELECTED_SHARE } from './run.ts';

type Common = 'shards' | 'against' | 'warmUpSeconds' | 'seconds' | 'report';

interface OwnEventsOptions extends Pick<EventsOptions, Common> {
  readonly events: readonly string[];
  readonly encoding: Encoding;
  readonly series: number;
  /** A rule file or a folder of them. */
  readonly rules: string | undefined;
}

/** Measures how long deploys and failures of Tandem delay samples and pages. Returns nothing if none is chosen. */
export async function benchOwnEvents(options: OwnEventsOptions): Promise<OwnEventsResult | undefined> {
  const { series, against, warmUpSeconds, seconds, shards = Math.ceil(series / SERIES_PER_SHARD) } = options;
  const groups = readGroups(options.rules ?? join(ROOT, OWN_RULES));
  const ofServices = eventsOfServices(options.events);
  const hasUp = options.events.includes('up-restart');
  const rows: OwnEventRow[] = [];
  for (const script of against === undefined ? [undefined] : [undefined, against]) {
    const common = { ...options, groups, shards, script };
    const named = (name: string): string => (script === undefined ? name : `${name}, ${OTHER_BUILD}`);
    const onKafka = { ...common, program: named('services'), events: ofServices };
    if (ofServices.length > 0) rows.push(...(await withBroker((broker) => runOwnEvents({ ...onKafka, broker }))));
    if (hasUp)
      rows.push(
        ...(await runOwnEvents({ ...common, program: named('up'), events: ['up-restart'], broker: undefined })),
      );
  }
  if (rows.length === 0) return undefined;
  const count = groups.flatMap((group) => group.rules).length;
  const rules = { name: basename(options.rules ?? '') || OWN_RULES, count, selectedShare: SELECTED_SHARE };
  const environment = { ...(await describeEnvironment()), pinned: false };
  return { benchmark: 'own-events', environment, series, rules, warmUpSeconds, seconds, rows };
}
