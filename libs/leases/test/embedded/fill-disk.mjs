// Acquires leases until the disk is full, frees space and tries again, printing each error and the final outcome.
// Usage, on a small file system: `node fill-disk.mjs <directory>`.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openEmbeddedLeaseStore } from '@tandem/leases/embedded';

const [path = ''] = process.argv.slice(2);
const store = await openEmbeddedLeaseStore({ path });
const ballast = join(path, 'ballast');
writeFileSync(ballast, Buffer.alloc(512 * 1024));
let clusters = 0;
const claim = () => {
  const cluster = `t/${clusters++}`.padEnd(1000, 'x');
  return store.acquire({ cluster, replica: 'a', owner: 'x', epoch: 1, electedAtMs: 1, receivedAtMs: 1 }, 600_000);
};
for (let refusals = 0; refusals < 3;) {
  try {
    await claim();
  } catch (error) {
    refusals += 1;
    console.log(`${error.name}: ${error.message}`);
  }
}
rmSync(ballast);
console.log((await claim()).outcome);
await store.close();
