const MAX_WIDTH = 100;
const MIN_WIDTH = 60;

/** Returns the column at which help texts wrap. */
export function helpWidth(): number {
  const { isTTY, columns } = process.stdout;
  return isTTY && columns > 0 ? Math.max(MIN_WIDTH, Math.min(MAX_WIDTH, columns)) : MAX_WIDTH;
}

/** Formats the command lines that begin a help text. They are never wrapped, so that they can be copied. */
export function formatExamples(lines: readonly string[]): string {
  const label = lines.length === 1 ? 'Example: ' : 'Examples: ';
  return lines.map((line, index) => (index === 0 ? label : ' '.repeat(label.length)) + line).join('\n');
}

/** Breaks a text into lines between words. */
export function wrapText(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return line === '' ? lines : [...lines, line];
}
