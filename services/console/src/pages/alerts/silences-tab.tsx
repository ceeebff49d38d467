import { SILENCE_CHOICES, type SilenceList } from '@tandem/api/alerts';
import { plural } from '@tandem/api/format';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

import { linkTo, setQuery, useAddress } from '../../live/address.ts';
import { useView } from '../../live/hooks.ts';
import { Badge } from '../../ui/figures.tsx';
import { Empty } from '../../ui/page.tsx';
import { FilterBox, Listed, More, Toggle, useFilters } from './filters.tsx';
import { Countdown, Matchers, SilenceButtons } from './silence-parts.tsx';
import { LinkedText } from './texts.tsx';

const NAMES = {
  current: 'Current',
  active: 'Active',
  pending: 'Pending',
  unused: 'Matching nothing',
  expired: 'Expired',
};

export function SilencesTab(): JSX.Element {
  const filter = useFilters();
  const state = useAddress().query.get('state') ?? 'current';
  const [limit, setLimit] = useState<string>();
  const view = useView('silences', { filter, state, limit });
  return (
    <>
      {view.result !== null && (
        <div class="alert-choices">
          <FilterBox placeholder='Filter: team="db", an author or a word, then Enter' />
          <a class="button primary" href={linkTo(['silences', 'new'])}>
            New silence
          </a>
          <div class="toggles" role="group" aria-label="States">
            {SILENCE_CHOICES.map((choice) => (
              <Toggle
                key={choice}
                isOn={choice === state}
                count={view.result?.counts[choice]}
                onClick={() => setQuery({ state: choice })}
              >
                {NAMES[choice]}
              </Toggle>
            ))}
          </div>
        </div>
      )}
      <Listed view={view}>
        {({ silences, total }) =>
          total === 0 ? (
            <Empty>There is no such silence. Make one from an alert, or with “New silence”.</Empty>
          ) : (
            <>
              <ul class="card silences" aria-label="Silences">
                {silences.map((silence) => (
                  <SilenceRow key={silence.id} silence={silence} />
                ))}
              </ul>
              {total > silences.length && (
                <More shown={silences.length} step={25} onMore={(count) => setLimit(String(count))}>
                  Show more ({plural(total - silences.length, 'silence')} left)
                </More>
              )}
            </>
          )
        }
      </Listed>
    </>
  );
}

function SilenceRow({ silence }: { readonly silence: SilenceList['silences'][number] }): JSX.Element {
  const { id, state, comment, createdBy, covers } = silence;
  const isUnused = state === 'active' && covers === 0;
  return (
    <li>
      <Countdown silence={silence} />
      <div>
        <Matchers silence={silence} />
        <p>
          <LinkedText text={comment} /> <bdi class="muted">by {createdBy}</bdi>
        </p>
      </div>
      <a href={linkTo(['silences', id])}>
        {silence.warning !== undefined && <Badge health="warning">not confirmed by the log</Badge>}
        {isUnused && <Badge health="warning">matches nothing</Badge>}
        {!isUnused && (covers === null ? 'Details' : plural(covers, 'alert'))}
      </a>
      <SilenceButtons silence={silence} />
    </li>
  );
}
