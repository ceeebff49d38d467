import { parseArgs } from 'node:util';

import { inLanes, type Lane, LANES, USUAL_LANES } from './lanes.ts';

export const USAGE = `usage: npm test -- [options] [patterns of paths] [-- flags of Jest]

  --lane=NAME  Run this lane; may be repeated: ${LANES.join(', ')}.
               Default: unit. With patterns: ${USUAL_LANES.join(', ')}, and that of a file that you name.
  --built      Do not check types and build first. Patterns that match only unit tests imply this.
  --tally=FILE Add the results to those in this file, and sum all of them up.
  --slowest    List the time of every file. Unit files then run one by one, and not in batches.
  --static     Also check generated files, lint and format, as npm run check does.`;

export interface Options {
  readonly lanes: readonly Lane[];
  readonly patterns: readonly string[];
  readonly jestFlags: readonly string[];
  readonly built: boolean;
  readonly tally?: string;
  readonly slowest: boolean;
  readonly static: boolean;
  readonly help: boolean;
}

/** @throws {Error} on an unknown option or lane */
export function parseOptions(argv: readonly string[]): Options {
  const end = argv.includes('--') ? argv.indexOf('--') : argv.length;
  const flag = { type: 'boolean', default: false } as const;
  const { values, positionals: patterns } = parseArgs({
    args: argv.slice(0, end),
    allowPositionals: true,
    options: {
      lane: { type: 'string', multiple: true },
      tally: { type: 'string' },
      built: flag,
      slowest: flag,
      static: flag,
      help: flag,
    },
  });
  const jestFlags = argv.slice(end + 1);
  return { ...values, patterns, jestFlags, lanes: values.lane?.map(laneOf) ?? defaultLanes(patterns) };
}

function defaultLanes(patterns: readonly string[]): readonly Lane[] {
  if (patterns.length === 0) return ['unit'];
  return LANES.filter((lane) => USUAL_LANES.includes(lane) || inLanes(patterns, [lane]).length > 0);
}

function laneOf(name: string): Lane {
  const lane = LANES.find((known) => known === name);
  if (lane === undefined) throw new Error(`Unknown lane "${name}".`);
  return lane;
}
