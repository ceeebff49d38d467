// Lets a test run with both encodings of the log, and while one is switched for the other.
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const PERIOD_MS = 3000;
const SETTING = /encoding: (?:compact|snappy)/u;

/** Makes a configuration with a `stream` section start with `compact`, and reload by itself. */
export function withSwitchableEncoding(config: string): string {
  const compact = config.replace(/^stream:( \{)?/mu, (start, isInline) =>
    isInline === undefined ? `${start}\n  encoding: compact` : `${start} encoding: compact,`,
  );
  if (compact === config) throw new Error('cannot set the encoding: the configuration has no section stream');
  return `${compact}\nreload: { poll_interval: 500ms }\n`;
}

/**
 * Switches the encoding in a folder's configuration files again and again.
 *
 * @returns a function that stops it, which the test must call before it removes the folder
 */
export function alternateEncoding(dir: string): () => void {
  let isCompact = true;
  const timer = setInterval(() => {
    isCompact = !isCompact;
    for (const name of readdirSync(dir).filter((each) => each.endsWith('.yaml'))) {
      const file = join(dir, name);
      const config = readFileSync(file, 'utf8');
      if (!SETTING.test(config)) continue;
      // A process that starts just now must not read half a file.
      writeFileSync(`${file}.new`, config.replace(SETTING, `encoding: ${isCompact ? 'compact' : 'snappy'}`));
      renameSync(`${file}.new`, file);
    }
  }, PERIOD_MS);
  return () => clearInterval(timer);
}
