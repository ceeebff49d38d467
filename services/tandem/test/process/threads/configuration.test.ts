import { expect, test } from '@jest/globals';
import { changedKeys, fromCloneable, toCloneable } from '@tandem/runtime/config';

import { configFromText } from '../../../src/setup/config/load.ts';

const CONFIG = `
web: { external_url: "https://tandem.example/x" }
lease: { driver: redis, redis: { url: "redis://ann:hunter2@127.0.0.1:1" } }
dedup: { overrides: [{ tenant: a, cluster_label: site }] }
forward:
  targets:
    - name: store
      url: http://127.0.0.1:1/write?key=hunter2
      basic_auth: { username: ann, password: hunter2 }
      headers: { X-Key: hunter2 }
      write_relabel_configs: [{ source_labels: [job], regex: "a|b", action: drop }]`;

test('a thread gets the same configuration, whose secrets are secret again', () => {
  const config = configFromText(CONFIG);
  const received = fromCloneable(structuredClone(toCloneable(config)));
  expect(changedKeys(config, received)).toEqual([]);
  expect(JSON.stringify(received)).toBe(JSON.stringify(config));
  expect(JSON.stringify(received)).not.toContain('hunter2');
});
