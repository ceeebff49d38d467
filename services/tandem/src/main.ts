import { CommandExit } from '@tandem/admin/command-exit';
import { createFilesPrivately } from '@tandem/admin/log/private-files';
import { useSmallBufferPool } from '@tandem/runtime/buffers';
import { describeErrorInLines, remedyOf, TandemError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

const [command, ...argv] = process.argv.slice(2);
useSmallBufferPool();
createFilesPrivately();

try {
  // `tandem alerts` bypasses commander and the other commands to start faster.
  await (command === 'alerts' ? runAlerts() : runProgram());
} catch (error) {
  if (error instanceof CommandExit) {
    process.stderr.write(`${error.message}\n`);
    process.exitCode = error.exitCode;
  } else {
    const remedy = error instanceof TandemError ? remedyOf(error) : undefined;
    process.stderr.write(`tandem: ${describeErrorInLines(error)}\n${remedy === undefined ? '' : `${remedy}\n`}`);
    process.exitCode = EXIT_CODES.failed;
  }
}

/** Help and usage errors do without `node:tls`. */
async function setUpDialing(): Promise<void> {
  (await import('@tandem/runtime/dial')).setUpDialing();
}

async function runAlerts(): Promise<void> {
  const [{ runAlerts: run }] = await Promise.all([import('./commands/alerts/command.ts'), setUpDialing()]);
  process.exitCode = await run(argv);
}

async function runProgram(): Promise<void> {
  const [{ CommanderError }, { createProgram }] = await Promise.all([import('commander'), import('./program.ts')]);
  try {
    await createProgram().hook('preAction', setUpDialing).parseAsync();
  } catch (error) {
    // Commander has already printed its error, and the exit code is set.
    if (!(error instanceof CommanderError)) throw error;
  }
}
