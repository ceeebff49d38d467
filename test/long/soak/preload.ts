// Node.js loads this before `tandem up`, in each of its threads. It hands the process's time to the soak, which sends
// a line for each step and gets an answer once all threads have done the work of that moment.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn, setTimeout } from 'node:timers/promises';
import { getHeapCodeStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import threads, { type MessagePort, type WorkerOptions } from 'node:worker_threads';
import zlib, { type ZlibOptions } from 'node:zlib';

import { DrivenTime } from './driven-time.ts';

/** Times are ms since the start. Short timers may move the clock on, but not to `limitMs`. */
export type Order = { readonly toMs: number; readonly limitMs: number } | { readonly measure: true };

/** What each thread keeps after a garbage collection, in bytes, with buffers and without code. The main thread is first. */
export type Heaps = readonly number[];

interface ThreadData {
  readonly shared: Float64Array;
  readonly port: MessagePort;
}

/** Tandem looks for problems at this interval. That goes last in a step, or it would find its own report overdue. */
const FINDINGS_MS = 2000;

const realDelay = setTimeout;
const data = threads.workerData as ThreadData | null;
const time = new DrivenTime(data?.shared ?? new Float64Array(new SharedArrayBuffer(16)));
setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** Resolves once the thread only waits for timers, sockets and other threads. */
async function untilIdle(): Promise<void> {
  for (let idleTurns = 0; idleTurns < 2; idleTurns++) {
    await nextTurn();
    const active = process.getActiveResourcesInfo();
    const usesFiles = active.some((kind) => /^FSReq|CloseReq/u.test(kind));
    if (usesFiles) await realDelay(1);
    // One of the immediates is the one that has just run.
    if (usesFiles || active.filter((kind) => kind === 'Immediate').length > 1) idleTurns = -1;
  }
}

async function heapBytes(): Promise<number> {
  // Buffers and weak references go a turn after the collection that has found them dead.
  for (let round = 0; round < 3; round++) {
    collect();
    await nextTurn();
  }
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  // V8 goes on compiling all week.
  const { code_and_metadata_size: code, bytecode_and_metadata_size: bytecode } = getHeapCodeStatistics();
  return heap + external - code - bytecode;
}

function followMainThread(port: MessagePort): void {
  const answer = async (question: 'work' | 'heap'): Promise<number> => {
    if (question === 'heap') return heapBytes();
    await time.runDue();
    await untilIdle();
    return 0;
  };
  port.on('message', (question: 'work' | 'heap') => void answer(question).then((bytes) => port.postMessage(bytes)));
}

function followSoak(port: number, startMs: number): void {
  const others = new Set<(question: 'work' | 'heap') => Promise<number>>();
  let messages = 0;
  class Worker extends threads.Worker {
    constructor(file: string | URL, options: WorkerOptions = {}) {
      const { port1, port2 } = new threads.MessageChannel();
      const workerData: ThreadData = { shared: time.shared, port: port2 };
      super(file, { ...options, workerData, transferList: [port2], execArgv: [`--import=${import.meta.url}`] });
      let onAnswer: (answer: number) => void = () => undefined;
      port1.on('message', (answer: number) => onAnswer(answer));
      const ask = (question: string): Promise<number> =>
        new Promise((resolve) => {
          onAnswer = resolve;
          port1.postMessage(question);
        });
      others.add(ask);
      this.on('message', () => messages++).on('exit', () => {
        others.delete(ask);
        onAnswer(0);
      });
    }

    override postMessage(...args: Parameters<threads.Worker['postMessage']>): void {
      messages++;
      super.postMessage(...args);
    }
  }
  Object.assign(threads, { Worker });
  // No power fails in a soak, and a week of syncs would take most of an hour.
  Object.assign(fs, { fdatasync: (_: number, done: (error: null) => void) => setImmediate(done, null) });
  // Work in the thread pool would go unnoticed, and so take a whole step.
  const gzip = (
    input: Buffer,
    ...rest: [...options: ZlibOptions[], done: (error: null, zipped: Buffer) => void]
  ): void => {
    const done = rest.pop() as (error: null, zipped: Buffer) => void;
    setImmediate(done, null, zlib.gzipSync(input, rest[0] as ZlibOptions | undefined));
  };
  Object.defineProperty(zlib, 'gzip', { value: gzip });
  syncBuiltinESMExports();
  time.shared[0] = startMs;

  const work = async (laterDelayMs: number | undefined, wakesOthers: boolean): Promise<void> => {
    let before = wakesOthers ? -1 : messages;
    await time.runDue(laterDelayMs);
    await untilIdle();
    while (before !== messages) {
      before = messages;
      await Promise.all([...others].map((ask) => ask('work')));
      await untilIdle();
    }
  };
  const obey = async (order: Order): Promise<Heaps> => {
    // The socket must not keep a process alive that has failed.
    if (process.exitCode !== undefined) process.exit();
    if ('measure' in order) return [await heapBytes(), ...(await Promise.all([...others].map((ask) => ask('heap'))))];
    if (order.toMs > time.elapsedMs) {
      time.moveTo(order.toMs);
      await work(FINDINGS_MS, true);
    }
    for (let toMs = order.toMs; toMs < order.limitMs; toMs = time.nextShortMs) {
      time.moveTo(toMs);
      await work(undefined, false);
    }
    return [];
  };
  const socket = connect({ host: '127.0.0.1', port, noDelay: true }).on('close', () => process.exit(1));
  createInterface(socket).on('line', (line) => {
    void obey(JSON.parse(line) as Order).then((answer) => socket.write(`${JSON.stringify(answer)}\n`));
  });
}

if (data === null) followSoak(Number(process.env['SOAK_PORT']), Number(process.env['SOAK_START_MS']));
else followMainThread(data.port);
time.install();
