// Converts a folder, and copies it before each change to a file: the copies are what a kill at that moment would leave.
// Usage: `node snapshots.mjs <folder> <folder for the copies>`.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

const [path, copies] = process.argv.slice(2);
let count = 0;
let isCopying = false;
const CHANGES = [
  [fs, ['mkdirSync', 'writeFileSync', 'renameSync', 'rmSync', 'linkSync']],
  [fs.promises, ['open', 'rename', 'rm']],
];
for (const [module, names] of CHANGES) {
  for (const name of names) {
    const change = module[name];
    module[name] = (...args) => {
      if (!isCopying) {
        isCopying = true;
        fs.cpSync(path, join(copies, String(count++)), { recursive: true });
        isCopying = false;
      }
      return change(...args);
    };
  }
}
syncBuiltinESMExports();

const { NO_LOGGER } = await import('@tandem/runtime/telemetry');
const { convertLmdb } = await import('../../../dist/format-8/lmdb/convert.js');
await convertLmdb(path, NO_LOGGER);
