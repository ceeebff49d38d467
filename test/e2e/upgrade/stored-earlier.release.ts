// This file needs the CPU to itself. The scrapes of `e9a8ea2f` are six minutes behind the clock when its recording ends,
// and the clock runs on while the broker starts. At ten minutes, the watermark stops waiting for them.
import { has, NEWEST_COMMIT, OLD_COMMITS } from './old-build.ts';
import { describeStoredData } from './stored-data.ts';
import { describeStoredPartitions } from './stored-partitions.ts';

for (const commit of OLD_COMMITS.filter((each) => each !== NEWEST_COMMIT)) {
  describeStoredData(commit, 'kafka');
  if (has(commit, 'firstLayout')) describeStoredPartitions(commit);
}
