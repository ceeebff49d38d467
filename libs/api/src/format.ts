// The console and `tandem top` write figures alike.

/** Stands for a figure that is not known. */
export const UNKNOWN = '–';

const WHOLE = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const ONE_DECIMAL = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });
const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export function formatCount(count: number | null): string {
  if (count === null) return UNKNOWN;
  if (count >= 10_000) return COMPACT.format(count);
  return (count < 10 ? ONE_DECIMAL : WHOLE).format(count);
}

const UNITS = [
  [86_400, 'd'],
  [3600, 'h'],
  [60, 'm'],
  [1, 's'],
] as const;

/** Writes a duration with its two largest units. */
export function formatSeconds(seconds: number | null): string {
  if (seconds === null) return UNKNOWN;
  if (seconds < 10) return `${ONE_DECIMAL.format(Math.max(0, seconds))}s`;
  let rest = Math.round(seconds);
  const largest = UNITS.findIndex(([length]) => rest >= length);
  return UNITS.slice(largest, largest + 2)
    .flatMap(([length, unit]) => {
      const count = Math.floor(rest / length);
      rest -= count * length;
      return count === 0 ? [] : [`${count}${unit}`];
    })
    .join(' ');
}

export function formatBytes(bytes: number): string {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${ONE_DECIMAL.format(bytes / 1024 ** power)} ${units[power] ?? ''}`;
}

export function plural(count: number, one: string, many = `${one}s`): string {
  return `${WHOLE.format(count)} ${count === 1 ? one : many}`;
}

const DAY_MS = 86_400_000;
/** The newest minutes are always still to be checked. */
const AUDIT_DELAY_MS = 1_200_000;
const PERCENT = new Intl.NumberFormat('en', { maximumSignificantDigits: 2, roundingMode: 'floor' });

/** Says how much an audit has checked, such as `all series for 2h of the last 24 h`. */
export function auditScope({ checkedMs, seriesShare }: Readonly<Record<'checkedMs' | 'seriesShare', number>>): string {
  const series = seriesShare === 1 ? 'all series' : `${PERCENT.format(seriesShare * 100)} % of the series`;
  const part = checkedMs >= DAY_MS - AUDIT_DELAY_MS ? '' : `${formatSeconds(checkedMs / 1000)} of `;
  return `${series} for ${part}the last 24 h`;
}
