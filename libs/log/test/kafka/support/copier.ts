/** A child process that joins a group and copies one topic to another. */
import { openKafkaLog } from '../../../src/kafka/kafka-log.ts';
import type { Claim } from '../../../src/log.ts';

const [brokers = '', group = '', input = '', output = ''] = process.argv.slice(2);
// The session is the shortest that a broker allows by default.
const log = await openKafkaLog({ brokers: brokers.split(','), clientId: 'copier', sessionTimeoutMs: 6000 });

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}

async function copy(claim: Claim): Promise<void> {
  const { partition, position, signal } = claim;
  printLine(`claimed ${partition} from ${position}`);
  for await (const { records, nextOffset } of log.read({ topic: input, partition, from: position, signal })) {
    const outputs = records.map(({ key, value }) => ({ topic: output, partition, key, value }));
    await claim.commit(nextOffset, outputs);
    printLine(`committed ${partition} ${nextOffset}`);
  }
}

await log.join({
  group,
  topics: [input],
  onClaim: copy,
  onError: (error) => printLine(`error ${error instanceof Error ? `${error.name} ${error.message}` : String(error)}`),
});
printLine('joined');
