const UNITS: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['B', 1],
  ['KB', 1024],
  ['KiB', 1024],
  ['MB', 1024 ** 2],
  ['MiB', 1024 ** 2],
  ['GB', 1024 ** 3],
  ['GiB', 1024 ** 3],
  ['TB', 1024 ** 4],
  ['TiB', 1024 ** 4],
]);
const OUTPUT_UNITS = ['TiB', 'GiB', 'MiB', 'KiB'] as const;

/**
 * Parses a size (`16MiB`, `1.5GiB`, `512KB`, `1048576`) into bytes. Returns `undefined` if it is invalid. All units
 * are powers of 1024, as in Prometheus.
 */
export function parseSize(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)\s?([KMGT]?i?B?)$/u.exec(text);
  const unitBytes = UNITS.get(match?.[2] ?? 'none');
  if (match === null || unitBytes === undefined) return undefined;
  const bytes = Number(match[1]) * unitBytes;
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** Formats bytes in the largest unit that divides them evenly, so `16777216` becomes `16MiB`. */
export function formatSize(bytes: number): string {
  for (const unit of OUTPUT_UNITS) {
    const unitBytes = UNITS.get(unit) ?? 1;
    if (bytes >= unitBytes && bytes % unitBytes === 0) return `${bytes / unitBytes}${unit}`;
  }
  return `${bytes}B`;
}
