import type { OutgoingRecord } from '@tandem/log';

import type { MigrationContext, MigrationStep } from '../../../src/step/step.ts';

/** Runs a step as if its process were killed after it had appended some records. */
export async function runInterrupted(step: MigrationStep, context: MigrationContext, records: number): Promise<void> {
  const killed = new Error('killed');
  let left = records;
  const append = async (all: readonly OutgoingRecord[]): Promise<void> => {
    if (left > 0) await context.log.append(all.slice(0, left));
    left -= all.length;
    if (left <= 0) throw killed;
  };
  const log = new Proxy(context.log, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(target, name);
      if (name === 'append') return append;
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
  await step.run({ ...context, log }).catch((error: unknown) => {
    if (error !== killed) throw error;
  });
}
