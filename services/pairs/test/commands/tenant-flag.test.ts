import { describe, expect, it } from '@jest/globals';
import { argumentsOf } from '@tandem/admin/test/printed';

import { PARTITION_OF, PROMETHEUS_CONFIG } from '../../src/commands/parameters.ts';

const PROBLEM = expect.objectContaining({
  exitCode: 2,
  message: expect.stringContaining('--tenant: expected letters, digits'),
});

describe('an invalid --tenant', () => {
  it('is rejected before any output', () => {
    const flags = { base: 'nowhere.yml', shards: '1', replicas: '2', url: 'http://tandem:9460', tenant: 'team b' };
    expect(() => argumentsOf(PROMETHEUS_CONFIG, flags)).toThrow(PROBLEM);
    expect(() => argumentsOf(PARTITION_OF, { cluster: 'prod', tenant: '..' })).toThrow(PROBLEM);
  });
});
