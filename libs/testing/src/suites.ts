import { describe, test } from '@jest/globals';

import { availability, isMandatory, type Requirement } from './launch/requirement.ts';

/** `describe`, for tests that need something. */
export type DescribeWith = (name: string, body: () => void) => void;

const run: DescribeWith = describe;
const skip: DescribeWith = describe.skip;
const single: DescribeWith = test;

/**
 * Acquires the requirements and returns a `describe` for the tests that need them. If one is missing, the tests are
 * skipped with the reason in their name, or fail if it is mandatory ({@link isMandatory}). Jest runs the body of a
 * skipped `describe` too, so start servers in `beforeAll`.
 */
export async function requires(...needs: readonly Requirement[]): Promise<DescribeWith> {
  const found = await Promise.all(needs.map(async (need) => ({ ...need, ...(await availability(need)) })));
  const missing = found.filter((each) => each.missing !== undefined);
  if (missing.length === 0) return run;

  const reason = missing.map((each) => `${each.name}: ${each.missing ?? ''}`).join('; ');
  if (missing.some((each) => isMandatory(each))) return failing(reason);
  process.stderr.write(`tests skipped, missing ${reason}\n`);
  return (name, body) => {
    skip(`${name} (skipped, missing ${reason})`, body);
  };
}

function failing(reason: string): DescribeWith {
  return (name) => {
    run(name, () => {
      single('has what it needs', () => {
        throw new Error(`missing ${reason}`);
      });
    });
  };
}
