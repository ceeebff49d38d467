import { parsePrometheusDuration } from '../series/duration.ts';

const DECIMAL = /^(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/iu;

/** Parses a PromQL number: `1.5e3`, `0x1f`, `017` (octal), `Inf`, `NaN`, or a duration (`1h30m`) as seconds. */
export function parseNumber(text: string): number | undefined {
  const signed = /^[+-]/u.test(text);
  const value = magnitude((signed ? text.slice(1) : text).toLowerCase());
  return text.startsWith('-') && value !== undefined ? -value : value;
}

function magnitude(text: string): number | undefined {
  if (text === 'inf' || text === 'infinity') return Infinity;
  if (text === 'nan') return NaN;
  if (/^0x[\da-f]+$/u.test(text)) return Number(text);
  if (/^0[0-7]+$/u.test(text)) return Number.parseInt(text, 8);
  if (DECIMAL.test(text)) return Number(text);
  const duration = parsePrometheusDuration(text);
  return duration.ok ? duration.value / 1000 : undefined;
}
