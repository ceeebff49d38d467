import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { describe, expect, test } from '@jest/globals';

/** The second logger stands for a restart of the services within one process. */
const SCRIPT = `
  import { logProcessWarnings } from '@tandem/runtime/lifecycle';
  import { createLogger } from '@tandem/runtime/telemetry';
  for (const format of ['logfmt', 'json']) logProcessWarnings(createLogger({ level: 'info', format }));
  process.emitWarning('too many', { type: 'SomeWarning', code: 'W1' });
`;

async function output(...flags: string[]): Promise<string> {
  const args = [...flags, '--input-type=module', '--eval', SCRIPT];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, args, { env: {} });
  return stdout + stderr;
}

describe("Node's process warnings", () => {
  test('become one line of the latest logger', async () => {
    expect(JSON.parse(await output())).toMatchObject({ warning: 'SomeWarning: too many', code: 'W1' });
  });

  test.each(['--no-warnings', '--disable-warning=W1'])('stay silent with %s', async (flag) => {
    expect(await output(flag)).toBe('');
  });

  test('keep their stack with --trace-warnings', async () => {
    expect(await output('--trace-warnings')).toMatch(/SomeWarning: too many\n\s+at /);
  });
});
