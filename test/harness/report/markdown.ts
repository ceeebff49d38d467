import { MIB } from '../measure/process-usage.ts';
import { summarize, type Summary } from '../measure/statistics.ts';

/** Formats a Markdown table with the first column aligned left and the others right. */
export function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const rule = header.map((_, i) => (i === 0 ? '---' : '--:'));
  return [header, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Formats as `0.42 [0.40–0.47]`. */
export function formatSummary({ median, min, max }: Summary, digits: number): string {
  return `${median.toFixed(digits)} [${min.toFixed(digits)}–${max.toFixed(digits)}]`;
}

/** Summarises one figure over several runs as a table cell. */
export function cell<Run>(runs: readonly Run[], figure: (run: Run) => number, digits: number): string {
  return formatSummary(summarize(runs.map(figure)), digits);
}

export function mebibytes(bytes: number): string {
  return String(Math.round(bytes / MIB));
}

export function settingsItem(program: string, settings: readonly string[]): string {
  return `- ${program}: ${settings.map((text) => `\`${text}\``).join(', ')}`;
}

export function violations(runs: readonly { readonly id: string; readonly findings: readonly string[] }[]): string {
  const items = runs.flatMap(({ id, findings }) => findings.map((finding) => `- ${id}: ${finding}`));
  return items.length === 0 ? 'All runs passed.' : `**These checks failed:**\n\n${items.join('\n')}`;
}
