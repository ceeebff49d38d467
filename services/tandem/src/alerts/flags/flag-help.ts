import type { Flag, FlagTable } from './flag.ts';

/** These match kingpin's help layout. */
const HELP_COLUMN = 33;
const WIDTH = 80;

/** Formats the output of `--help`. */
export function formatFlagHelp(usage: string, flags: FlagTable): string {
  const rows: readonly (readonly [string, string])[] = [
    ['  -h, --[no-]help', 'Show this help.'],
    ...Object.entries(flags).map(([name, flag]) => [`      ${signature(name, flag)}`, helpText(flag)] as const),
    ['      --[no-]version', 'Show the version.'],
  ];
  return [`usage: ${usage}`, '', '', 'Flags:', ...rows.flatMap(([left, help]) => paragraph(left, help)), ''].join('\n');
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

function wrapText(help: string, width: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of help.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return line === '' ? lines : [...lines, line];
}
