// The load generator process reads its job as JSON from the first argument and prints the result as JSON.
import { generateLoad } from './generate.ts';
import { type LoadJob } from './job.ts';

const job = JSON.parse(process.argv[2] ?? '') as LoadJob;
try {
  console.log(JSON.stringify(await generateLoad(job)));
} catch (error) {
  console.error(`cannot finish the load: ${error instanceof Error ? error.message : String(error)}`);
  process.exitCode = 1;
}
