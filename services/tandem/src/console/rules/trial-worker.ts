// The entry point of the thread that plans pasted rules.
import { parentPort, workerData } from 'node:worker_threads';

import { type TrialRequest, tryRules } from './try-rules.ts';

parentPort?.postMessage(tryRules(workerData as TrialRequest), []);
