import type { Answer } from '../operation/operation.ts';
import { printable } from '../text/words.ts';

export interface Report {
  /** Printed to standard output unless it is empty. */
  readonly text: string;
  /** Printed to standard error, one per line. */
  readonly notes: readonly string[];
}

/** Returns what a command prints for an answer. */
export function reportOf({ result, text, notes = [], nothing }: Answer, json: boolean): Report {
  if (json) return { text: formatJson(result), notes };
  return { text, notes: nothing === undefined ? notes : [nothing, ...notes] };
}

export function printReport({ text, notes }: Report): void {
  if (text !== '') console.log(text);
  for (const note of notes) console.error(note);
}

/** Like standard output itself, the notation is one for the whole process. */
let formatYaml: ((value: unknown) => string) | undefined;

/** Makes `formatJson` and `formatJsonItem` return YAML, for `-o yaml`. */
export async function switchToYaml(): Promise<void> {
  ({ formatYaml } = await import('@tandem/runtime/config/format-yaml'));
}

/** Formats a command's result for `--json`, or the same data as YAML for `-o yaml`. */
export function formatJson(value: unknown): string {
  return formatYaml?.(value) ?? JSON.stringify(value, undefined, 2);
}

/** Formats one item of a stream: a line of JSON, or a YAML document for `-o yaml`. */
export function formatJsonItem(value: unknown): string {
  return formatYaml === undefined ? JSON.stringify(value) : `---\n${formatYaml(value)}`;
}

const GAP = '  ';

/** Formats rows as aligned columns under a header, without truncating cells. */
export function formatTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, ...rows].map((cells) => cells.map(printable));
  const widths = head.map((_, column) => Math.max(...lines.map((cells) => width(cells[column] ?? ''))));
  return lines.map((cells) => formatLine(cells, widths)).join('\n');
}

/** Formats name-value pairs with the values aligned. */
export function formatFields(fields: readonly (readonly [name: string, value: string])[]): string {
  const widths = [Math.max(...fields.map(([name]) => width(name)))];
  return fields.map((field) => formatLine(field.map(printable), widths)).join('\n');
}

function formatLine(cells: readonly string[], widths: readonly number[]): string {
  const padded = cells.map((cell, column) => cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - width(cell))));
  return padded.join(GAP).trimEnd();
}

/** Counts code points instead of UTF-16 code units. */
function width(text: string): number {
  return Array.from(text).length;
}
