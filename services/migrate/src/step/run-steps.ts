import { LayoutMap, type LogLayout, type TopicId, TOPICS } from '@tandem/log';

import type { MigrationContext, MigrationStep } from './step.ts';

/** No step replaces a part of `windows`, which is too large to be read twice. */
const REWRITTEN = (Object.keys(TOPICS) as TopicId[]).filter(
  (id) => TOPICS[id].policy === 'compact' && id !== 'windows' && id !== 'layout',
);

/** Runs the steps in order. Returns the layout under which readers do not see the records that they have replaced. */
export async function runSteps(context: MigrationContext, steps: readonly MigrationStep[]): Promise<LogLayout> {
  for (const [index, step] of steps.entries()) {
    context.signal.throwIfAborted();
    context.report(`step ${index + 1} of ${steps.length}: ${step.name}`);
    await step.run(context);
  }
  return { ...context.layout, compactedTo: await compactedEnds(context) };
}

async function compactedEnds(context: MigrationContext): Promise<LogLayout['compactedTo']> {
  const { log, driver, layout, prefix, topic, hasTopic } = context;
  const map = new LayoutMap(layout, prefix);
  const byTopic: Record<string, readonly number[]> = {};
  for (const id of REWRITTEN) {
    if (!(await hasTopic(id))) continue;
    const name = map.nameOf(topic(id));
    const partitions = Array.from({ length: await log.partitions(topic(id)) }, (_, partition) => partition);
    const ends = await Promise.all(partitions.map(async (partition) => (await driver.bounds(name, partition)).end));
    if (ends.some((end) => end > 0)) byTopic[name.slice(prefix.length)] = ends;
  }
  return byTopic;
}
