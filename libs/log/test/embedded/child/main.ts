import { openEmbeddedLog } from '../../../src/embedded/embedded-log.ts';
import { append, copy, fill, printLine, prove } from './commands.ts';

const [path = '', command = '', ...topics] = process.argv.slice(2);
const [first = '', second = ''] = topics;
// Long timeouts keep timers from hiding an undetected exit or a missed wakeup.
const HOUR_MS = 3_600_000;
const longTimeouts = { sessionTimeoutMs: HOUR_MS, revokeTimeoutMs: HOUR_MS };
// Small segments and frequent passes have every process end, index and clean segments all the time.
const log = await openEmbeddedLog({ path, ...longTimeouts, housekeepingMs: 20, segmentBytes: 32_768 });
process.once('SIGTERM', () => {
  void log.close().then(() => process.exit(0));
});
printLine('open');
switch (command) {
  case 'append':
    await append(log, first, Number(second));
    break;
  case 'look':
    await log.close();
    break;
  case 'prove':
    await prove(log, first);
    await log.close();
    break;
  case 'copy':
    await copy(log, first, second);
    break;
  case 'fill':
    await log.createTopics([{ name: first, partitions: 1, policy: 'delete', maxRecordBytes: 100_000 }]);
    await fill(log, first, path);
    await log.close();
    break;
  default:
    throw new Error(`unknown command "${command}"`);
}
