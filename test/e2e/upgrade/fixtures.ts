import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ROOT } from '@tandem/testing';

import type { Sample } from '../../harness/data/samples.ts';
import type { RuleAlert } from './held-work.ts';
import type { OldCommit } from './old-build.ts';
import type { Faults } from './open-work.ts';
import type { Surface } from './surface.ts';

export function fixturesOf(commit: OldCommit): string {
  return join(ROOT, 'test/e2e/upgrade/fixtures', commit);
}

export type Driver = 'embedded' | 'kafka';

/** What the old build did and said while it wrote a fixture. */
export interface Recording {
  readonly firstScrapeMs: number;
  readonly endedAtMs: number;
  /** The scrapes that ingest acknowledged. */
  readonly scrapes: number;
  /** The scrapes that went through dedup and reached the target `store`. */
  readonly delivered: number;
  /** The time of the last roll-up that reached the target `store`. */
  readonly lastRollupMs: number;
  /** The faults that were going on at the end, if the recording has open work. */
  readonly faults?: Faults;
  /** The alerts of the rules and the audit of `prod`, if the recording has held work. */
  readonly held?: { readonly alerts: Readonly<Record<string, RuleAlert>>; readonly audit: object | null };
  /** The last aggregate that reached the target `reduced`. */
  readonly ownClocks?: { readonly lastAggregate: Sample | undefined };
  /** How many records of each newer format the log holds. No test reads this. */
  readonly formats?: Readonly<Record<string, number>>;
  /** The JSON that commands printed, by their arguments. */
  readonly reports: Readonly<Record<string, object>>;
  /** The JSON that the API returned, by path. */
  readonly responses: Readonly<Record<string, object>>;
  /** The fields and values of each hash in Redis. */
  readonly redis: Readonly<Record<string, readonly string[]>>;
}

export function oldSurface(commit: OldCommit): Surface {
  return JSON.parse(readFileSync(join(fixturesOf(commit), 'surface.json'), 'utf8')) as Surface;
}

/** Unpacks the data directory of Tandem or of the broker to `data` in a folder. */
export function unpack(commit: OldCommit, driver: Driver, dir: string): Recording {
  execFileSync('tar', ['-xzf', join(fixturesOf(commit), `${driver}.tar.gz`), '--no-same-owner', '-C', dir]);
  return JSON.parse(readFileSync(join(fixturesOf(commit), `${driver}.json`), 'utf8')) as Recording;
}
