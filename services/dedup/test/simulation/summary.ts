// Adds up many worlds, and puts Tandem's figures beside the plain tracker's.
import { isWeekly } from './fill-rate.ts';
import type { Violation } from './invariants.ts';
import type { Simulation } from './simulation.ts';
import { isGap } from './verdict.ts';

const KINDS = ['weekly', 'rare'] as const;
const MAX_SEEDS = 20;

/** What is kept of a world. Each list has the rules of its findings. */
interface Result extends Pick<Simulation, 'holes' | 'overtaken'> {
  readonly seed: number;
  readonly kind: (typeof KINDS)[number];
  readonly violations: readonly string[];
  readonly lapses: readonly string[];
  readonly trackerLapses: readonly string[];
}

export class Summary {
  readonly #results: Result[] = [];

  add({ world, holes, overtaken, violations, lapses, trackerLapses }: Simulation): void {
    this.#results.push({
      seed: world.seed,
      kind: isWeekly(world) ? 'weekly' : 'rare',
      holes,
      overtaken,
      violations: rulesOf(violations),
      lapses: rulesOf(lapses),
      trackerLapses: rulesOf(trackerLapses),
    });
  }

  *lines(): Iterable<string> {
    for (const kind of KINDS) {
      const results = this.#results.filter((result) => result.kind === kind);
      if (results.length === 0) continue;
      const sum = (count: (result: Result) => number): number => results.reduce((total, one) => total + count(one), 0);
      yield row(`${results.length} ${kind} worlds`, 'Tandem', 'tracker');
      yield worldsRow(
        'below the floor',
        results.filter(({ violations }) => violations.length > 0),
        [],
      );
      yield shareRow(
        'fillable holes filled',
        sum(({ holes }) => holes.filled),
        sum(({ holes }) => holes.fillable),
      );
      yield shareRow(
        'overtaken samples kept',
        sum(({ overtaken }) => overtaken.kept),
        sum(({ overtaken }) => overtaken.samples),
      );
      if (kind === 'weekly') yield* lapseRows(results);
    }
  }
}

function* lapseRows(results: readonly Result[]): Iterable<string> {
  const lapseRow = (name: string, matches: (rule: string) => boolean): string =>
    worldsRow(
      name,
      results.filter(({ lapses }) => lapses.some(matches)),
      results.filter(({ trackerLapses }) => trackerLapses.some(matches)),
    );
  yield lapseRow('with a gap', isGap);
  yield lapseRow('with a wrong instant answer', (rule) => rule === 'query');
  const others = new Set(results.flatMap(({ lapses }) => lapses).filter((rule) => !isGap(rule) && rule !== 'query'));
  for (const other of [...others].sort()) yield lapseRow(`with a lapse of "${other}"`, (rule) => rule === other);
}

/** A star marks a seed that is among the tracker's too. */
function worldsRow(name: string, ofTandem: readonly Result[], ofTracker: readonly Result[]): string {
  const seeds = ofTandem.map((result) => `${result.seed}${ofTracker.includes(result) ? '*' : ''}`);
  const listed = [...seeds.slice(0, MAX_SEEDS), ...(seeds.length > MAX_SEEDS ? ['…'] : [])].join(' ');
  const onlyTracker = ofTracker.filter((result) => !ofTandem.includes(result)).map(({ seed }) => seed);
  const others =
    onlyTracker.length > 0 && onlyTracker.length <= MAX_SEEDS ? ` (tracker alone: ${onlyTracker.join(' ')})` : '';
  return row(`  ${name}`, String(ofTandem.length), String(ofTracker.length), listed + others);
}

/** The tracker has none of either share, because its own holes and losses are what is counted. */
function shareRow(name: string, part: number, whole: number): string {
  const share = whole === 0 ? '-' : `${((100 * part) / whole).toFixed(1)} %`;
  return row(`  ${name}`, share, whole === 0 ? '-' : '0.0 %', `${part} of ${whole}`);
}

function row(name: string, tandem: string, tracker: string, note = ''): string {
  return `${name.padEnd(34)}${tandem.padStart(8)}${tracker.padStart(9)}  ${note}`.trimEnd();
}

function rulesOf(findings: readonly Violation[]): readonly string[] {
  return [...new Set(findings.map(({ rule }) => rule))];
}
