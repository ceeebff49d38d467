import { Random, testSeed } from '@tandem/testing';

import type { Claim, Log } from '../../src/log.ts';
import { expect, type LogCaseGroup, type LogSuite, readTexts, record, type WatchedMember } from './support.ts';

const PARTITIONS = 2;
const STEPS = 12;
const RECORDS_PER_STEP = 20;

/** Copies input to output while members randomly join, leave, close, crash and fail. */
class Schedule {
  readonly #suite: LogSuite;
  readonly #random: Random;
  readonly #group: string;
  readonly #members: WatchedMember[] = [];
  readonly input: string;
  readonly output: string;
  readonly #seed: number;
  readonly #steps: string[] = [];
  #failing = 0;

  constructor(suite: LogSuite, seed: number, topics: { input: string; output: string }) {
    this.#suite = suite;
    this.#seed = seed;
    this.#random = new Random(seed);
    this.#group = suite.fixture.name('group');
    this.input = topics.input;
    this.output = topics.output;
  }

  /** Describes the steps so far, for failure messages. */
  history(): string {
    return `seed ${this.#seed}: ${this.#steps.join(' ')}`;
  }

  async step(): Promise<void> {
    const dice = this.#random.next();
    if (this.#members.length === 0 || (dice < 0.35 && this.#members.length < 3)) return this.join();
    if (dice < 0.5) return this.#end('leave', (member) => member.membership.leave());
    if (dice < 0.65) return this.#end('close', (member) => member.log.close());
    const { harness } = this.#suite;
    if (dice < 0.8 && harness.crash !== undefined) {
      return this.#end('crash', async (member) => harness.crash?.(member.log));
    }
    this.#steps.push('fail');
    this.#failing = 2;
  }

  async join(): Promise<void> {
    this.#steps.push('join');
    const { fixture } = this.#suite;
    const log = await fixture.open();
    const onClaim = (claim: Claim): Promise<void> => this.#copy(log, claim);
    this.#members.push(await fixture.join(log, { group: this.#group, topics: [this.input], onClaim }));
  }

  async leaveAll(): Promise<void> {
    await Promise.all(this.#members.splice(0).map((member) => member.membership.leave()));
  }

  async isDone(log: Log): Promise<boolean> {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { end } = await log.bounds(this.input, partition);
      if ((await log.committed(this.#group, this.input, partition)) !== end) return false;
    }
    return true;
  }

  async #end(what: string, how: (member: WatchedMember) => Promise<unknown>): Promise<void> {
    this.#steps.push(what);
    const [member] = this.#members.splice(Math.floor(this.#random.next() * this.#members.length), 1);
    if (member !== undefined) await how(member);
  }

  async #copy(log: Log, claim: Claim): Promise<void> {
    const { topic, partition, position, signal } = claim;
    for await (const batch of log.read({ topic, partition, from: position, maxBatchBytes: 60, signal })) {
      if (this.#failing > 0) {
        this.#failing -= 1;
        throw new Error('injected failure');
      }
      const outputs = batch.records.map((one) => ({ ...record(this.output, partition, ''), value: one.value }));
      await claim.commit(batch.nextOffset, outputs);
    }
  }
}

async function copyUnderChaos({ fixture, harness, timeoutMs }: LogSuite): Promise<void> {
  const log = await fixture.open();
  const topics = {
    input: await fixture.topic(log, { partitions: PARTITIONS }),
    output: await fixture.topic(log, { partitions: PARTITIONS }),
  };
  const seed = testSeed();
  const schedule = new Schedule({ fixture, harness, timeoutMs }, seed, topics);
  let sent = 0;
  for (let step = 0; step < (harness.chaosSteps ?? STEPS); step++) {
    await schedule.step();
    const more = Array.from({ length: RECORDS_PER_STEP }, () => record(topics.input, sent % PARTITIONS, `${sent++}`));
    await log.append(more);
  }
  await schedule.join();
  await fixture.eventually(`all to be copied, ${schedule.history()}`, () => schedule.isDone(log));
  await schedule.leaveAll();
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const history = schedule.history();
    const texts = await readTexts(log, topics.input, partition);
    expect({ history, texts: await readTexts(log, topics.output, partition) }).toEqual({ history, texts });
  }
}

export const exactlyOnceCases: readonly LogCaseGroup[] = [
  {
    title: 'consuming and producing',
    cases: { 'copies every record exactly once and in order while members come and go': copyUnderChaos },
  },
];
