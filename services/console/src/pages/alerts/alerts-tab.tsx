import { ALERT_STATES, type AlertList, type AlertState } from '@tandem/api/alerts';
import { plural } from '@tandem/api/format';
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { linkTo, setQuery, useAddress } from '../../live/address.ts';
import { useView } from '../../live/hooks.ts';
import { Empty } from '../../ui/page.tsx';
import { GroupCard, SeverityButton } from './alert-group.tsx';
import { FilterBox, Listed, More, Toggle, useFilters } from './filters.tsx';

const STATE_NAMES = { active: 'Firing', silenced: 'Silenced', inhibited: 'Inhibited', muted: 'Muted' };

export function AlertsTab(): JSX.Element {
  const { query } = useAddress();
  const filters = useFilters();
  const [paging, setPaging] = useState<{ limit?: string; open?: string; rows?: string }>({});
  const chosen = Object.fromEntries([...ALERT_STATES, 'receiver'].map((name) => [name, query.get(name) ?? undefined]));
  const view = useView('alerts', { filter: filters, ...chosen, ...paging });
  useEffect(() => openOnlyAlert(view.result), [view.result]);
  return (
    <>
      {view.result !== null && <Choices list={view.result} />}
      <Listed view={view}>
        {({ groups, total, states }) => (
          <div class="alert-groups">
            {groups.map((group) => (
              <GroupCard
                key={group.id}
                group={group}
                onMore={(rows) => setPaging((old) => ({ ...old, open: group.id, rows: String(rows) }))}
              />
            ))}
            {total === 0 && <Empty>{whyEmpty(states, filters.length > 0 || Boolean(query.get('receiver')))}</Empty>}
            {total > groups.length && (
              <More shown={groups.length} step={20} onMore={(limit) => setPaging({ ...paging, limit: String(limit) })}>
                Show more ({plural(total - groups.length, 'group')} left)
              </More>
            )}
          </div>
        )}
      </Listed>
    </>
  );
}

/** The address with which the console was opened, if that is the link of Alertmanager's default templates. */
let notificationLink = /^#\/alerts\?receiver=[^&]*$/u.exec(location.hash)?.[0];

/** That link names only the receiver. If this has one alert, the link is about that. */
function openOnlyAlert(list: AlertList | null | undefined): void {
  if (list === undefined) return;
  const only = list?.states.active === 1 && location.hash === notificationLink ? list.groups[0]?.alerts[0] : undefined;
  notificationLink = undefined;
  if (only !== undefined) location.replace(linkTo(['alerts', only.fingerprint]));
}

function whyEmpty(states: AlertList['states'], isFiltered: boolean): string {
  const hidden = ALERT_STATES.filter((state) => states[state] > 0);
  const counts = hidden.map((state) => `${states[state]} ${STATE_NAMES[state].toLowerCase()}`);
  if (hidden.length > 0) return `Nothing to show, but some alerts are hidden: ${counts.join(', ')}.`;
  return isFiltered ? 'No alert matches.' : 'No alert is firing.';
}

function Choices({ list }: { readonly list: AlertList | undefined }): JSX.Element {
  const { query } = useAddress();
  const receiver = query.get('receiver') ?? '';
  const isOn = (state: AlertState): boolean => (query.get(state) ?? String(state === 'active')) === 'true';
  return (
    <div class="alert-choices">
      <FilterBox placeholder='Filter: team="db", job=~"api.*" or a word, then Enter' />
      <select
        aria-label="Receiver"
        value={receiver}
        onChange={({ currentTarget: { value } }) => setQuery({ receiver: value || undefined })}
      >
        {[...new Set(['', ...(list?.receivers ?? []), receiver])].map((name) => (
          <option key={name} value={name}>
            {name || 'All receivers'}
          </option>
        ))}
      </select>
      <div class="toggles" role="group" aria-label="States">
        {ALERT_STATES.map((state) => (
          <Toggle
            key={state}
            isOn={isOn(state)}
            count={list?.states[state]}
            onClick={() => setQuery({ [state]: String(!isOn(state)) })}
          >
            {STATE_NAMES[state]}
          </Toggle>
        ))}
        <span class="spacer" />
        {list?.severities.map((severity) => (
          <SeverityButton key={severity.label?.[1]} severity={severity} count={severity.count} />
        ))}
      </div>
    </div>
  );
}
