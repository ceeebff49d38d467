import { auditScope, formatSeconds, plural, UNKNOWN } from '@tandem/api/format';
import type { AuditFault, PairAudit } from '@tandem/api/pairs';
import type { JSX } from 'preact';

import { linkWith } from '../../live/address.ts';
import { Badge, Findings } from '../../ui/figures.tsx';
import { Card, Empty } from '../../ui/page.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { RelativeTime } from '../../ui/times.tsx';
import { SERIES_FIELD } from './explain.tsx';

const KINDS = new Map([
  ['gap', 'a gap'],
  ['stopped', 'the series stopped'],
  ['false-end', 'a false stale marker'],
  ['missing', 'no output at all'],
  ['double', 'a double'],
  ['false-reset', 'a false counter reset'],
  ['invented', 'a sample that nobody sent'],
  ['spliced', 'another replica’s counter spliced in'],
  ['late-end', 'a lost stale marker'],
]);

function widthSeconds({ fromMs, toMs }: AuditFault): number | null {
  return fromMs === null || toMs === null ? null : (toMs - fromMs) / 1000;
}

function Trace({ fault }: { readonly fault: AuditFault }): JSX.Element {
  const { series, sampleMs } = fault;
  if (series === null) return <>{UNKNOWN}</>;
  const window = (widthSeconds(fault) ?? Infinity) <= 30 ? '30' : '120';
  return (
    <a
      href={linkWith({ series, time: new Date(sampleMs).toISOString(), window })}
      onClick={() => document.getElementById(SERIES_FIELD)?.scrollIntoView()}
    >
      <code>{series}</code>
    </a>
  );
}

const COLUMNS: readonly Column<AuditFault>[] = [
  { name: 'Series', cell: (fault) => <Trace fault={fault} /> },
  { name: 'Fault', cell: ({ kind }) => KINDS.get(kind) ?? kind },
  { name: 'Sample', cell: ({ sampleMs }) => <RelativeTime timeMs={sampleMs} /> },
  { name: 'From replica', cell: ({ replica }) => replica },
  { name: 'Width', isNumeric: true, cell: (fault) => formatSeconds(widthSeconds(fault)) },
];

export function Audit({ audit }: { readonly audit: PairAudit | null }): JSX.Element {
  if (audit === null) {
    return (
      <Card title="Audit">
        <Empty>
          Not checked yet. The first result takes about four minutes of samples, and longer above 5,000 series. There is
          none if <code>dedup.audit</code> is off. <code>tandem ha audit</code> checks every series now.
        </Empty>
      </Card>
    );
  }
  const { faults, examples, findings, untilMs } = audit;

  const verdict = faults === 0 ? 'No fault' : plural(faults, 'fault');
  return (
    <Card title="Audit" aside={<Badge health={faults === 0 ? 'ok' : 'failing'}>{verdict.toLowerCase()}</Badge>}>
      <p>
        <strong>{verdict}</strong> in what was checked: {auditScope(audit)}, up to <RelativeTime timeMs={untilMs} />.
      </p>
      {examples.length > 0 && <Table label="Faults" columns={COLUMNS} rows={examples} />}
      {faults > examples.length && (
        <small class="muted">
          These are examples. <code>tandem ha audit</code> checks every series.
        </small>
      )}
      {findings.length > 0 && <Findings findings={findings} />}
    </Card>
  );
}
