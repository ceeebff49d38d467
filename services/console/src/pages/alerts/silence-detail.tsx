import type { JSX } from 'preact';

import { useView } from '../../live/hooks.ts';
import { Card, WhenLoaded } from '../../ui/page.tsx';
import { ClockTime } from '../../ui/times.tsx';
import { Countdown, filterOf, Matchers, Preview, SilenceButtons } from './silence-parts.tsx';
import { LinkedText } from './texts.tsx';

export function SilenceDetail({ id }: { readonly id: string }): JSX.Element {
  return (
    <WhenLoaded view={useView('silence', { id })}>
      {(silence) => (
        <div class="silence-page">
          <Card title={`Silence ${id.slice(0, 8)}`} aside={<SilenceButtons silence={silence} />}>
            {silence.warning !== undefined && <p class="notice warning">{silence.warning}</p>}
            <Countdown silence={silence} />
            <Matchers silence={silence} />
            <p class="annotation">
              <LinkedText text={silence.comment} />
            </p>
            <p class="muted">
              By <bdi>{silence.createdBy}</bdi>, from <ClockTime timeMs={silence.startsAtMs} /> to{' '}
              <ClockTime timeMs={silence.endsAtMs} />
            </p>
            <code class="muted">{id}</code>
          </Card>
          {silence.state !== 'expired' && <Preview filter={filterOf(silence)} />}
        </div>
      )}
    </WhenLoaded>
  );
}
