import { formatSeconds, plural } from '@tandem/api/format';
import type { PairCommand, PairDetail, PairElection, PairHistory, Seam } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { setQuery } from '../../live/address.ts';
import { useNow } from '../../live/hooks.ts';
import { Empty } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { ClockTime } from '../../ui/times.tsx';
import { SERIES_FIELD } from './explain.tsx';

/** An election, a command, or a command with the election that it caused. */
interface PairEvent {
  readonly key: string;
  readonly atMs: number;
  readonly election?: PairElection;
  readonly command?: PairCommand | undefined;
  readonly seam?: Seam | undefined;
}

interface EventsProps {
  readonly detail: PairDetail;
  readonly history: PairHistory | undefined;
  readonly rangeMs: number;
}

const COLUMNS: readonly Column<PairEvent>[] = [
  { name: 'Time', cell: ({ atMs }) => <ClockTime timeMs={atMs} /> },
  { name: 'Event', cell: (event) => <What event={event} /> },
  { name: 'Why', cell: (event) => <Why event={event} /> },
  {
    name: 'At the switch',
    cell: ({ seam, election }) => seam && election && <AtSeam seam={seam} election={election} />,
  },
];

export function Events({ detail, history, rangeMs }: EventsProps): JSX.Element {
  const fromMs = useNow() - rangeMs;
  const events = eventsOf(detail.elections, history).filter(({ atMs }) => atMs >= fromMs);
  if (events.length === 0) return <Empty>There was no election in this range.</Empty>;
  return (
    <>
      <Table label="Elections and commands" columns={COLUMNS} rows={events} keyOf={({ key }) => key} />
      {detail.isCutShort && (
        <small class="muted">
          These are the newest {detail.elections.length} elections. <code>tandem ha history</code> has the others.
        </small>
      )}
    </>
  );
}

/** Newest first. */
function eventsOf(elections: readonly PairElection[], history: PairHistory | undefined): readonly PairEvent[] {
  const { commands = [], seams = [] } = history ?? {};
  const elected = elections.map((election): PairEvent => {
    const { epoch, atMs, reason, replica } = election;
    const isCause = (command: PairCommand): boolean =>
      reason === 'operator' && command.epoch === epoch && command.replica === replica;
    const seam = seams.find((each) => each.epoch === epoch);
    return { key: `${epoch}/${atMs}`, atMs, election, seam, command: commands.find(isCause) };
  });
  const others = commands
    .filter((command) => !elected.some((event) => event.command === command))
    .map((command) => ({ key: command.id, atMs: command.atMs, command }));
  return [...elected, ...others].toSorted((a, b) => a.atMs - b.atMs).toReversed();
}

const REFUSALS = new Map([
  ['unchanged', 'changed nothing'],
  ['no-cluster', 'refused: no replica was elected'],
  ['other-pinned', 'refused: another replica was pinned'],
  ['not-silent', 'refused: the cluster was heard too recently'],
]);

function What({ event: { election, command } }: { readonly event: PairEvent }): JSX.Element {
  if (election !== undefined) {
    return (
      <div class="pair-event">
        <strong>
          {election.previous !== null && (
            <>
              <bdi>{election.previous}</bdi> →{' '}
            </>
          )}
          <bdi>{election.replica}</bdi>
          {command?.outcome === 'pinned' && ', pinned'}
        </strong>
        <small class="muted">epoch {election.epoch}</small>
      </div>
    );
  }
  return (
    <div class="pair-event">
      <strong>
        {command?.command} <bdi>{command?.replica}</bdi>
      </strong>
      <small class="muted">{REFUSALS.get(command?.outcome ?? '')}</small>
    </div>
  );
}

function Why({ event: { election, command } }: { readonly event: PairEvent }): JSX.Element {
  if (command === undefined) return <>{election && reasonOf(election)}</>;
  return (
    <div class="pair-event">
      <span>{command.why === '' ? 'No reason was given.' : command.why}</span>
      <small class="muted">by {command.by}</small>
    </div>
  );
}

const REASONS = new Map([
  ['first-seen', 'It was the first to send.'],
  ['operator', 'An operator chose it.'],
  ['lost-scrapes', 'The previous replica missed scrapes that this one has.'],
  ['lagging', 'The previous replica was lagging.'],
  ['clock-ahead', 'The previous replica’s clock was ahead.'],
  ['partial', 'The previous replica sent fewer samples.'],
  ['targets-down', 'The previous replica had targets down.'],
]);

function reasonOf({ reason, detail, atMs, previousHeardAtMs }: PairElection): string {
  if (reason !== 'failover' || previousHeardAtMs === null) return REASONS.get(detail ?? reason) ?? detail ?? reason;
  return `The previous replica was silent for ${formatSeconds((atMs - previousHeardAtMs) / 1000)}.`;
}

function AtSeam({ seam, election }: { readonly seam: Seam; readonly election: PairElection }): JSX.Element {
  const { caughtUp, markers } = seam;
  const trace = (): void => {
    setQuery({ time: new Date(election.previousHeardAtMs ?? election.atMs).toISOString() });
    document.getElementById(SERIES_FIELD)?.focus();
  };
  return (
    <div class="pair-seam">
      <div class="pair-event">
        <span>{caughtUp === 0 ? 'Nothing' : plural(caughtUp, 'sample')} filled in</span>
        {markers > 0 && (
          <small class="muted">{plural(markers, 'series', 'series')} ended, which the new replica lacks</small>
        )}
      </div>
      <button type="button" aria-label={`Trace a sample at epoch ${election.epoch}`} onClick={trace}>
        Trace
      </button>
    </div>
  );
}
