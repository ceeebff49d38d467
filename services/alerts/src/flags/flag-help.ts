import { formatExamples, wrapText } from '@tandem/admin/terminal/help-text';

import type { Flag, FlagTable } from './flag.ts';

/** These match kingpin's help layout. */
const HELP_COLUMN = 33;
const WIDTH = 80;

/** Formats the output of `--help-long`. */
export function formatFlagHelp(name: string, flags: FlagTable): string {
  const rows: readonly (readonly [string, string])[] = [
    ['  -h, --[no-]help', 'Show the most common flags.'],
    ['      --help-long', 'Show this help.'],
    ...Object.entries(flags).map(([key, flag]) => [`      ${signature(key, flag)}`, helpText(flag)] as const),
    ['      --[no-]version', 'Show the version.'],
  ];
  return [
    formatExamples([`${name} --config.file=alertmanager.yml`]),
    '',
    `usage: ${name} [<flags>]`,
    '',
    'Flags:',
    ...rows.flatMap(([left, help]) => paragraph(left, help)),
    '',
  ].join('\n');
}

/** Formats a flag with its default, such as `--data.retention=120h`. */
function signature(name: string, flag: Flag<unknown>): string {
  if (flag.kind === 'switch') return `--[no-]${name}`;
  const placeholder = flag.placeholder ?? name.toUpperCase();
  const value = flag.fallback === undefined ? placeholder : formatDefault(flag.fallback);
  return `--${name}=${value}${flag.kind === 'list' ? ' ...' : ''}`;
}

/** Quotes a default that would otherwise be ambiguous. */
function formatDefault(fallback: string): string {
  return fallback === '' || /\s/u.test(fallback) ? JSON.stringify(fallback) : fallback;
}

function helpText({ help, ignored }: Flag<unknown>): string {
  return ignored === undefined ? help : `${help} Accepted but ignored: ${ignored}`;
}

function paragraph(left: string, help: string): readonly string[] {
  const lines = wrapText(help, WIDTH - HELP_COLUMN);
  const margin = ' '.repeat(HELP_COLUMN);
  if (left.length + 2 > HELP_COLUMN) return [left, ...lines.map((line) => margin + line)];
  const [first = '', ...rest] = lines;
  return [left.padEnd(HELP_COLUMN) + first, ...rest.map((line) => margin + line)];
}
