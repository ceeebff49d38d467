import { describe, expect, it } from '@jest/globals';
import { takeOperands } from '@tandem/admin/command/run-operation';

import { HOSTING } from '../../../src/commands/hosting.ts';
import { createProgram } from '../../../src/program.ts';

describe('the cluster operand among configuration flags', () => {
  it.each([
    ['first', ['prod', '--config.file', 'x.yaml'], ['--config.file', 'x.yaml']],
    ['after a flag with its value in the next word', ['--config.file', 'x.yaml', 'prod'], ['--config.file', 'x.yaml']],
    ['after a flag with its value', ['--storage.path=d', 'prod'], ['--storage.path=d']],
    ['after a flag without a value', ['--stream.kafka.tls.enabled', 'prod'], ['--stream.kafka.tls.enabled']],
    ['after its negation', ['--no-stream.kafka.tls.enabled', 'prod'], ['--no-stream.kafka.tls.enabled']],
  ])('is found %s', (_where, args, argv) => {
    expect(takeOperands(args, 1, HOSTING.isSwitch)).toEqual({ operands: ['prod'], argv });
  });

  it('is required', async () => {
    await expect(
      createProgram().parseAsync(['ha', 'show', '--config.file', 'x.yaml'], { from: 'user' }),
    ).rejects.toThrow('the cluster is missing');
  });
});
