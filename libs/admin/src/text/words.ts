/** Formats a count as `1 sample` or `2 samples`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

export function unreadableNote(topic: string, count: number): readonly string[] {
  if (count === 0) return [];
  const records = counted(count, 'record');
  return [`${records} of ${topic} cannot be read and ${count === 1 ? 'is' : 'are'} skipped`];
}

/** Escapes control and invisible characters, because names come from untrusted senders. */
export function printable(cell: string): string {
  if (cell === '') return '""';
  return cell.replaceAll(/[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}]/gu, escape);
}

function escape(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}

/** Compares by code unit, so that the order is the same in every locale. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : Number(a > b);
}

/** Names the first few items, and counts the others. */
export function firstFew(items: readonly (string | number)[], count: number, separator = ', '): string {
  return items.slice(0, count).join(separator) + (items.length > count ? ` and ${items.length - count} more` : '');
}

const MAX_NAME_LENGTH = 60;

/** Senders choose their names, so one may be long, or hold characters that would reorder a sentence. */
export function shorten(name: string): string {
  const start = name.slice(0, MAX_NAME_LENGTH).replaceAll(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '\uFFFD');
  return name.length > MAX_NAME_LENGTH ? `${start}…` : start;
}
