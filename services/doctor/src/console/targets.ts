import type { Instances } from '@tandem/admin/status/instances';
import type { RejectRow, Targets } from '@tandem/api/system';
import { addressOf } from '@tandem/forward';

import type { DoctorConfig } from '../config.ts';
import { reportedFacts, seriesOf } from '../findings/facts.ts';
import { distinct, withoutLink } from '../findings/finding.ts';
import { targetFlow } from '../findings/flows.ts';
import type { ConsumerLag } from '../lag/measure-lag.ts';

/** The rejects come newest first. */
export function describeTargets(
  config: DoctorConfig,
  [instances, lags, rejects]: readonly [Instances, readonly ConsumerLag[], readonly RejectRow[]],
): Targets {
  const facts = reportedFacts(config, instances);
  const judged = config.forward.targets.map((store) => {
    const { name } = store;
    const { flow, findings, isBroken } = targetFlow(facts, name);
    const lagSeconds = Math.max(0, ...lags.flatMap(({ target, seconds }) => (target === name ? seconds : [])));
    const open = rejects.filter(({ target }) => target === name);
    const [newest] = open;
    const answers = {
      failure: seriesOf(facts.instances, 'tandem_forward_failure', { target: name })[0]?.labels['detail'] ?? null,
      lastRefusal: newest === undefined ? null : { rejectedAtMs: newest.rejectedAtMs, detail: newest.detail },
    };
    const { health, samplesPerSecond } = flow;
    const row = {
      name,
      url: addressOf(store),
      health,
      isBroken,
      samplesPerSecond,
      lagSeconds,
      openRejects: open.length,
    };
    return { row: { ...row, ...answers }, findings };
  });
  const findings = distinct(judged.flatMap((one) => one.findings)).map(withoutLink);
  return { targets: judged.map(({ row }) => row), findings };
}
