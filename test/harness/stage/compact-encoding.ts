import { parse } from 'yaml';

/** Sets `stream.encoding: compact` in the text of a `tandem.yaml`, unless that names an encoding itself. */
export function withCompactEncoding(config: string): string {
  const own = parse(config) as { stream?: object };
  return JSON.stringify({ ...own, stream: { encoding: 'compact', ...own.stream } });
}
