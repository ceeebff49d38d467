// An instance starts and takes partitions, while the other has yet to switch to edited rules.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import type { Instances } from '@tandem/admin/status/instances';
import { MemoryLog } from '@tandem/log/memory';
import { ActiveRules } from '@tandem/rollup';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from '@tandem/rollup/test/pipeline';
import { RuleSets } from '@tandem/rule-sources';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { tempDir, until } from '@tandem/testing';

import { FollowedFiles } from '../../../src/process/pipeline/followed-files.ts';
import { planRules } from '../../../src/process/pipeline/plan-rules.ts';
import { RunningRules } from '../../../src/process/pipeline/running-rules.ts';
import { planSource } from '../../../src/process/rollup-thread/plan-source.ts';
import type { RuleSource } from '../../../src/process/rollup-thread/rollup-thread.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

const INTERVAL_MS = 5000;
const TOPIC = 'rule-sets';
const { signal } = new AbortController();

/** `file` is among the rule files, and the others are a tenant's rule sets. */
type Name = 'file' | 'set' | 'other';
/** The rules of each, as `metric:version`. */
type Texts = Readonly<Partial<Record<Name, readonly string[]>>>;

interface Pod {
  readonly rules: ActiveRules;
  readonly files: FollowedFiles;
  readonly sets: RuleSets;
}

/** Runs instances of rollup that get their rules as a process does. */
class Installation {
  readonly pipeline = new Pipeline({ groups: [] });
  readonly #folder = tempDir('switches');
  readonly #pods: Pod[] = [];
  readonly #config = configFromText(
    JSON.stringify({
      stream: { kafka: { topic_prefix: '' } },
      rollup: {
        rule_files: [this.#pathOf('file')],
        tenants: [
          { tenant: 'anonymous', min_interval: '1s', rule_files: [this.#pathOf('set'), this.#pathOf('other')] },
        ],
      },
    }),
  );
  ticks = 0;

  constructor(texts: Texts) {
    this.pipeline.storage.create({ name: TOPIC, partitions: 1, policy: 'compact', maxRecordBytes: 1 << 20 });
    this.write(texts);
  }

  async start(): Promise<void> {
    const { storage, metrics } = this.pipeline;
    const config = this.#config;
    const rules = new ActiveRules({ groups: [] });
    const thread = {
      resetRules: (source: RuleSource) => rules.reset(planSource(source)),
      replaceRules: (source: RuleSource) => void rules.replace(planSource(source)),
    };
    const own = planRules(config, NO_LOGGER);
    const running = new RunningRules(own, thread, NO_LOGGER);
    const common = { log: new MemoryLog(storage), logger: NO_LOGGER, metrics };
    // Without reports, the files of each start come into force.
    const instances = (): Promise<Instances> => Promise.resolve({ instances: [], problem: null, recent: () => [] });
    const files = new FollowedFiles({ ...common, config, instances, running }, own);
    const sets = new RuleSets({
      ...common,
      keys: config.rollup,
      topic: TOPIC,
      group: 'keeper',
      admission: () => running.planner,
      onChange: (all) => running.changeSets(all),
    });
    await files.load(own, false, await sets.load(signal), signal);
    this.#pods.push({ rules, files, sets });
    await this.pipeline.startInstance({}, rules);
    await sets.start();
    await until(() => this.pipeline.isShared && this.pipeline.isReady, { what: 'the partitions to move' });
  }

  /** Edits files, and waits until the running instances have their rules. */
  async edit(texts: Texts): Promise<void> {
    this.write(texts);
    for (const { files } of this.#pods) await files.reload(planRules(this.#config, NO_LOGGER));
    const wanted = Object.entries(texts).flatMap(([name, rules]) => rules.map((rule) => `${name} ${exprOf(rule)}`));
    const hasAll = ({ rules: { configured } }: Pod): boolean => {
      const own = configured.flatMap(({ group, rules }) => rules.map(({ rule }) => `${group.name} ${rule.text}`));
      return wanted.every((each) => own.includes(each));
    };
    await until(() => this.#pods.every(hasAll), { what: 'the edited rules' });
  }

  /** Sends the samples of the next evaluation, and waits until all sources have read them. */
  async tick(): Promise<void> {
    const { pipeline } = this;
    const timestampMs = (pipeline.nowMs = START_MS + this.ticks++ * INTERVAL_MS + 1);
    const labels = [{ name: '__name__', value: 'load' }];
    for (let partition = 0; partition < PARTITIONS; partition++) {
      await pipeline.write(partition, [{ labels, samples: [{ timestampMs, value: 1 }] }]);
      await pipeline.watermark(partition, START_MS + this.ticks * INTERVAL_MS);
    }
    await pipeline.untilRead();
  }

  valueAt(tick: number, metric: string): string | undefined {
    return this.pipeline
      .recorded()
      .get(`${(tick * INTERVAL_MS) / MINUTE} __name__ ${metric} `)
      ?.join();
  }

  async stop(): Promise<void> {
    await Promise.all(this.#pods.map(({ sets }) => sets.stop()));
    await this.pipeline.endAll();
    await this.#folder.remove();
  }

  write(texts: Texts): void {
    for (const [name, own] of Object.entries(texts)) {
      const rules = own.map((rule) => ({ record: rule.split(':')[0], expr: exprOf(rule) }));
      writeFileSync(this.#pathOf(name), JSON.stringify({ groups: [{ name, interval: '5s', rules }] }));
    }
  }

  #pathOf(name: string): string {
    return join(this.#folder.path, `${name}.yml`);
  }
}

/** Its result is the rule's version. */
function exprOf(rule: string): string {
  const [metric, version] = rule.split(':');
  return `count(load{not!="${metric}"}) / ${PARTITIONS} * ${version}`;
}

const FIRST: Texts = { file: ['a:1', 'b:1'], set: ['c:1', 'd:1'], other: ['e:1'] };

const METRICS = ['a', 'b', 'c', 'd', 'e'];

/**
 * Lets something happen after the fifth evaluation, and checks that each later one has all results once.
 *
 * @param versions those of the rules in the end, in the order of their metrics
 */
async function expectNoHole(versions: string, event: (installation: Installation) => Promise<void>): Promise<void> {
  const installation = new Installation(FIRST);
  const resultsAt = (tick: number): string =>
    METRICS.map((metric) => installation.valueAt(tick, metric) ?? '-').join('');
  const passTo = async (tick: number): Promise<void> => {
    while (installation.ticks < tick) await installation.tick();
    await until(() => !resultsAt(tick).includes('-'), { what: `evaluation ${tick}` });
  };
  try {
    await installation.start();
    await installation.edit(FIRST);
    await passTo(5);
    await event(installation);
    await passTo(12);
  } finally {
    await installation.stop();
  }
  expect([5, 6, 7, 8, 9, 10, 11].map(resultsAt).join(' ')).toMatch(/^\d{5}(?: \d{5})+$/u);
  expect(resultsAt(12)).toBe(versions);
}

test.each<[string, readonly Texts[], string]>([
  ['the rule files', [{ file: ['a:1', 'b:2'] }], '12111'],
  ['a rule set', [{ set: ['c:1', 'd:2'] }], '11121'],
  ['two rule sets between which a rule moves', [{ set: ['c:1'], other: ['e:1', 'd:2'] }], '11121'],
  [
    'a set, the files and the set',
    [{ set: ['c:1', 'd:2'] }, { file: ['a:1', 'b:2'] }, { set: ['c:1', 'd:3'] }],
    '12131',
  ],
])('no rule misses an evaluation if an instance starts during the switch of %s', (_, edits, versions) =>
  expectNoHole(versions, async (installation) => {
    for (const edit of edits) await installation.edit(edit);
    await installation.start();
  }),
);

test('no rule misses an evaluation if an instance starts with edited files that the other learns of later', () =>
  expectNoHole('12111', async (installation) => {
    const edit = { file: ['a:1', 'b:2'] };
    installation.write(edit);
    await installation.start();
    await installation.tick();
    await installation.edit(edit);
  }));
