// An instance that has crashed is forgotten after five minutes, which is just when its alert begins to fire.
import { within } from '@tandem/admin/deadline';
import { shorten } from '@tandem/admin/text/words';
import { firingLabels } from '@tandem/alerts/admin';
import type { Finding } from '@tandem/api/common';

import { listed } from '../findings/facts.ts';
import { warning } from '../findings/finding.ts';
import type { DoctorContext } from '../installation.ts';

const ALERT = 'TandemInstanceDown';

export interface DownInstances {
  readonly findings: readonly Finding[];
  /** What to add to the check's summary, or "". */
  readonly note: string;
}

/** Asks the alerts service which instances Prometheus cannot scrape. Never rejects. */
export async function downInstances(context: DoctorContext, timeoutMs: number): Promise<DownInstances> {
  try {
    const firing = (await within(timeoutMs, () => firingLabels(context, ALERT))) ?? [];
    const addresses = [...new Set(firing.map(({ instance = 'an instance' }) => shorten(instance)))];
    const remedy =
      'Check whether the process has crashed, and start it again. If it is gone for good, stop scraping it.';
    return {
      findings: firing.length === 0 ? [] : [warning(`${ALERT} fires for ${listed(addresses)}.`, remedy)],
      note: '',
    };
  } catch {
    return { findings: [], note: `; cannot ask whether ${ALERT} fires, see console.alerts_url` };
  }
}
