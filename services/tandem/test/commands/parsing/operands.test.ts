import { describe, expect, it } from '@jest/globals';
import { takeCluster } from '@tandem/pairs';

import { HOST } from '../../../src/commands/parsing/tandem-host.ts';

describe('the cluster operand among configuration flags', () => {
  it.each([
    ['first', ['prod', '--config.file', 'x.yaml'], ['--config.file', 'x.yaml']],
    ['after a flag with its value in the next word', ['--config.file', 'x.yaml', 'prod'], ['--config.file', 'x.yaml']],
    ['after a flag with its value', ['--storage.path=d', 'prod'], ['--storage.path=d']],
    ['after a flag without a value', ['--stream.kafka.tls.enabled', 'prod'], ['--stream.kafka.tls.enabled']],
    ['after its negation', ['--no-stream.kafka.tls.enabled', 'prod'], ['--no-stream.kafka.tls.enabled']],
  ])('is found %s', (_where, args, argv) => {
    expect(takeCluster(HOST, args)).toEqual({ cluster: 'prod', argv });
  });

  it('is required', () => {
    expect(() => takeCluster(HOST, ['--config.file', 'x.yaml'])).toThrow('the cluster is missing');
  });
});
