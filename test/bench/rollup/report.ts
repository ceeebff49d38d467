import { table } from '../report/markdown.ts';
import { type RollupResult, type RollupSize } from './result.ts';
import { type PeerRun, type RollupPeerId } from './run-peers.ts';
import { type TandemRun } from './run-tandem.ts';

type Run = TandemRun | PeerRun;

export function renderRollup(result: RollupResult): string {
  return ['## Roll-ups', introduction(result), figures(result), notes(result)].join('\n\n');
}

function introduction({ sizes }: RollupResult): string {
  const paces = sizes.map(({ series, pace: { scrapeMs, intervalMs, rangeMs } }) => {
    const [scrape, interval, range] = [scrapeMs, intervalMs, rangeMs].map((ms) => ms / 1000);
    return `- ${series} series: a sample every ${scrape} s, rules evaluated every ${interval} s over ${range} s`;
  });
  return [
    'Rules are `sum by (…) (rate(…[…]))`. Each selects a tenth of the series: one rule a tenth, ten rules all of them once, a hundred',
    'rules each of them ten times.',
    '',
    ...paces,
  ].join('\n');
}

function figures({ sizes }: RollupResult): string {
  const header = ['series, rules', 'Tandem, 1.0', 'Tandem, 2.0', 'vmagent', 'Prometheus', 'its rules'];
  const rows = sizes.flatMap((size) =>
    size.tandem
      .filter(({ protocol }) => protocol === 'v1')
      .map(({ rules }) => [`${size.series}, ${rules}`, ...cpuOf(size, rules), ...memoryOf(size, rules)]),
  );
  return table([...header, 'Tandem, bytes', 'vmagent, bytes'], rows);
}

function cpuOf(size: RollupSize, rules: number): readonly string[] {
  const all = [tandemRuns(size, 'v1'), tandemRuns(size, 'v2'), peerRuns(size, 'vmagent'), peerRuns(size, 'prometheus')];
  const prometheus = perMillion(all[3], rules);
  const own = rules === 0 ? '' : figure(prometheus - perMillion(all[3], 0), 2);
  return [...all.map((runs) => figure(perMillion(runs, rules), 2)), own];
}

function perMillion(runs: readonly Run[] | undefined, rules: number): number {
  const run = runs?.find((each) => each.rules === rules);
  return run === undefined ? NaN : (run.cpuSeconds / run.samples) * 1e6;
}

/** Returns the memory growth over the run without rules, per selected series and rule. */
function memoryOf(size: RollupSize, rules: number): readonly string[] {
  return [tandemRuns(size, 'v1'), peerRuns(size, 'vmagent')].map((runs) => {
    const bytes = (count: number): number => runs.find((run) => run.rules === count)?.memoryBytes ?? NaN;
    return rules === 0 ? '' : figure((bytes(rules) - bytes(0)) / (size.seriesOfRule * rules), 0);
  });
}

function bytesOfOneMore(size: RollupSize): string {
  const [one, ten] = [1, 10].map((count) => tandemRuns(size, 'v1').find(({ rules }) => rules === count)?.memoryBytes);
  const bytes = ((ten ?? NaN) - (one ?? NaN)) / (size.seriesOfRule * 9);
  return `${bytes.toFixed(0)} bytes (of ${size.series})`;
}

function figure(value: number, digits: number): string {
  return Number.isNaN(value) ? '–' : value.toFixed(digits);
}

function tandemRuns({ tandem }: RollupSize, protocol: TandemRun['protocol']): readonly TandemRun[] {
  return tandem.filter((run) => run.protocol === protocol);
}

function peerRuns({ peers }: RollupSize, peer: RollupPeerId): readonly PeerRun[] {
  return peers.filter((run) => run.peer === peer);
}

function notes({ settings, versions, sizes }: RollupResult): string {
  const held = sizes.map((size) => {
    const bytes = peerRuns(size, 'prometheus').find(({ rules }) => rules === 0)?.memoryBytes ?? NaN;
    return `${(bytes / size.series).toFixed(0)} bytes for each of ${size.series}`;
  });
  return [
    'The columns up to `its rules` are CPU seconds for a million samples, selected or not; that one is what Prometheus takes with rules less what it takes',
    `without. Bytes are those by which a process has grown since it had no rules, for each series and each rule that selects it; among them are garbage, what`,
    `a process has once, and some 20 bytes for each series that no rule selects, so with one rule they say little: from one rule to ten, each series that one more rule selects takes`,
    `${sizes.map(bytesOfOneMore).join(', ')}. Prometheus holds the series anyway: ${held.join(', ')}.`,
    '',
    'All get the same series with the same values. vmagent and Prometheus evaluate by the clock: they are sent scrapes as time passes, side by side.',
    `\`tandem rollup\` goes by the time of the samples: it reads them from an embedded log, as fast as it can. Intervals measured with each number of rules: ${settings.peerIntervals}`,
    `of theirs, after full windows; ${settings.tandemIntervals} of Tandem, after a lead-in of 6. Not the same work: Prometheus stores the samples, too; vmagent aggregates what came in`,
    'an interval, and does not look back further.',
    '',
    '–: more than the two cores that they have can do at the pace of the clock.',
    '',
    'Every counter grows evenly by a step of its own. So the value of each rule is known, and every value of every evaluation that was measured was there,',
    'and right to 1e-9, or there would be no result.',
    '',
    `- Prometheus ${versions.prometheus}: \`--web.enable-remote-write-receiver\`; vmagent ${versions.vmagent}: \`-remoteWrite.streamAggr.config\` with \`rate_sum\`, \`-remoteWrite.streamAggr.dropInput\``,
    `- The machine was shared: its load average was ${sizes.map(({ loadBefore }) => loadBefore.toFixed(1)).join(', ')} before each size began.`,
  ].join('\n');
}
