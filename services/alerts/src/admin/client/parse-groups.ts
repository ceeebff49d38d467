import type { AlertView, GroupView } from '../../api/views.ts';
import { inSlices } from '../../time/slices.ts';

/** An alert is an object in a list in an object in the outer list. */
const ALERT_DEPTH = 4;

/**
 * Parses the answer of `GET /alerts/groups` one alert at a time. It can be many megabytes long, and one `JSON.parse`
 * would hold up the samples that this process ingests.
 *
 * @throws {SyntaxError} if it is not JSON
 */
export async function parseGroups(text: string, signal: AbortSignal): Promise<readonly GroupView[]> {
  const alerts: AlertView[] = [];
  // The outline is the answer with each alert replaced by its index.
  let outline = '';
  let copied = 0;
  const cut = ([start, end]: readonly [number, number]): void => {
    outline += text.slice(copied, start) + String(alerts.length);
    alerts.push(JSON.parse(text.slice(start, end)) as AlertView);
    copied = end;
  };
  await inSlices(alertRanges(text), cut, signal);
  const groups = JSON.parse(outline + text.slice(copied)) as (Omit<GroupView, 'alerts'> & { alerts: number[] })[];
  return groups.map((group) => ({ ...group, alerts: group.alerts.flatMap((index) => alerts[index] ?? []) }));
}

function* alertRanges(text: string): Generator<readonly [start: number, end: number]> {
  let depth = 0;
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = closingQuote(text, at);
    else if ((character === '{' || character === '[') && ++depth === ALERT_DEPTH) start = at;
    else if ((character === '}' || character === ']') && depth-- === ALERT_DEPTH) yield [start, at + 1];
  }
}

function closingQuote(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}
