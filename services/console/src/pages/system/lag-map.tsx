import type { Health } from '@tandem/api/common';
import { formatSeconds, plural } from '@tandem/api/format';
import type { ConsumerRow, PartitionCell } from '@tandem/api/system';
import type { JSX } from 'preact';

import { useView } from '../../live/hooks.ts';
import { Card, WhenLoaded } from '../../ui/page.tsx';

/** These marks say what the colours do. */
const MARKS: Readonly<Record<Health, string>> = { idle: '', ok: '', warning: '! ', failing: '!! ' };

export function LagMap(): JSX.Element {
  const legend = <span class="muted">Age of the oldest unread record · ! over 15s late · !! over 1m late</span>;
  return (
    <Card title="Lag by partition" aside={legend}>
      <WhenLoaded view={useView('lag', {})}>
        {({ consumers }) => consumers.map((row) => <Consumer key={`${row.name} ${row.topic}`} {...row} />)}
      </WhenLoaded>
    </Card>
  );
}

function Consumer({ name, topic, partitions, cells }: ConsumerRow): JSX.Element {
  return (
    <div class="lag-row">
      <div>
        <h3>{name}</h3>
        <span class="muted">
          {topic}
          {cells.length < partitions && `, the slowest ${cells.length} of ${partitions}`}
        </span>
      </div>
      <ul aria-label={`Lag of ${name} in ${topic}`}>
        {cells.map((cell) => (
          <Cell key={cell.partition} {...cell} />
        ))}
      </ul>
    </div>
  );
}

function Cell({ partition, health, seconds, records }: PartitionCell): JSX.Element {
  return (
    <li class={health} title={`Partition ${partition}: ${plural(records, 'unread record')}`}>
      <small>#{partition}</small> <span>{MARKS[health] + formatSeconds(seconds)}</span>
    </li>
  );
}
