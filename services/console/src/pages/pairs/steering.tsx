import type { Pair, PairOrder, Replica } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { act, type Loaded } from '../../live/hooks.ts';
import { Confirm, Field, type Fields } from '../../ui/controls.tsx';
import { NameField } from '../../ui/name-field.tsx';
import { Role } from './pair-status.tsx';

interface SteeringProps {
  readonly pair: Pair;
  readonly onDone: (outcome: string, command: PairOrder['command']) => void;
}

/** The verdicts on a cluster that is not heard. Dedup decides whether it may be retired. */
const ABSENT = ['silent', 'relabeled', 'unwatched', 'vacant'];

/** All buttons stay in place, so that an open dialog keeps its meaning when the cluster changes. */
export function Steering({ pair, onDone }: SteeringProps): JSX.Element {
  const { tenant, cluster, isPinned } = pair;
  const standbys = pair.replicas.filter(({ role }) => role === 'standby');
  const elected = pair.replicas.filter(({ role }) => role === 'elected');
  const isAbsent = pair.findings.some(({ verdict }) => ABSENT.includes(verdict));
  const run =
    (command: PairOrder['command']) =>
    async ({ replica, why = '', name = '' }: Fields): Promise<Loaded<unknown>> => {
      const chosen = replica === undefined ? {} : { replica: JSON.parse(replica) as string };
      const answer = await act('steerPair', { tenant, cluster, command, ...chosen, why, name });
      if (answer.result !== undefined) onDone(answer.result.outcome, command);
      return answer;
    };
  const whyNotAmong = (replicas: readonly Replica[], none: string): string | undefined => {
    if (isPinned) return 'Release the pin first.';
    return replicas.length === 0 ? none : undefined;
  };
  return (
    <div class="row">
      <Confirm
        verb="Fail over"
        title="Elect another replica?"
        run={run('failover')}
        whyNot={whyNotAmong(standbys, 'There is no standby.')}
      >
        <p>Each series continues with the samples of the new replica. Automatic failovers stay on.</p>
        <Choice pair={pair} replicas={standbys} />
        <Reason />
      </Confirm>
      <Confirm
        verb="Pin"
        title="Pin a replica?"
        run={run('pin')}
        whyNot={whyNotAmong(elected, 'No replica is elected.')}
      >
        <p>
          It is elected, and stays so until the pin is released.{' '}
          <strong>If it goes silent, no standby takes over.</strong>
        </p>
        <Choice pair={pair} replicas={[...elected, ...standbys]} />
        <Reason />
      </Confirm>
      <Confirm
        verb="Release"
        title="Release the pin?"
        run={run('release')}
        whyNot={isPinned ? undefined : 'No replica is pinned.'}
      >
        <p>Automatic elections resume.</p>
        <Reason />
      </Confirm>
      <Confirm
        verb="Retire"
        title="Retire this cluster?"
        run={run('retire')}
        whyNot={isAbsent ? undefined : 'It still sends.'}
      >
        <p>Tandem forgets it, which ends its findings and its alert. If it sends again, it counts as new.</p>
        <p>
          If the name is only a label of some scrape targets, add it to <code>dedup.names.labels</code> instead. It then
          never counts as a cluster.
        </p>
        <Reason />
      </Confirm>
    </div>
  );
}

/** The values are JSON, because a form may alter line breaks in them. */
function Choice({ pair, replicas }: { readonly pair: Pair; readonly replicas: readonly Replica[] }): JSX.Element {
  return (
    <fieldset class="replica-choice">
      <legend>Replica</legend>
      {replicas.map((replica, index) => (
        <label key={replica.name}>
          <input
            type="radio"
            name="replica"
            value={JSON.stringify(replica.name)}
            defaultChecked={index === 0}
            required
          />
          <span>
            <bdi>{replica.name}</bdi> <Role pair={pair} replica={replica} />
          </span>
        </label>
      ))}
    </fieldset>
  );
}

function Reason(): JSX.Element {
  return (
    <>
      <Field label="Reason, which is recorded with your name">
        <input name="why" required maxLength={500} autocomplete="off" />
      </Field>
      <NameField label="Name" />
    </>
  );
}
