import { describe, expect, it } from '@jest/globals';

import { flushedAlert } from '../fixtures.ts';
import { describeContract, SECRET } from '../suite/describe-contract.ts';
import { rig } from '../suite/rig.ts';

const contract = { type: 'pagerduty', templated: 'description' };
describeContract({
  ...contract,
  name: 'pagerduty-v1',
  settings: { service_key: SECRET },
  secretFiles: ['service_key'],
  statuses: { 403: 'retry rateLimited' },
});
describeContract({
  ...contract,
  name: 'pagerduty-v2',
  settings: { routing_key: SECRET },
  secretFiles: ['routing_key'],
});

describe('pagerduty', () => {
  it.each([
    ['configError', 'failed', { routing_key: '{{ .CommonLabels.absent }}' }],
    ['templateError', 'failed', { routing_key: '{{ absent }}' }],
    ['fileReadError', 'failed', { routing_key: undefined, routing_key_file: '/absent/key' }],
    ['encodingError', 'failed', { details: { ratio: '.nan' } }],
    ['requestError', 'retry', { http_config: { tls_config: {} } }],
    ['contextDeadlineExceeded', 'retry', { timeout: '20ms' }],
  ])('reports %s', async (reason, outcome, own) => {
    const { send } = await rig('pagerduty', { routing_key: SECRET, ...own }, () => 'hang');
    expect(await send()).toMatchObject({ outcome, reason });
  });

  it('sends a valid event although its fields call templates that are not defined', async () => {
    const [source, severity, group, note] = [1, 2, 3, 4].map((number) => `{{ template "absent${number}" . }}`);
    const { send, service } = await rig('pagerduty', {
      routing_key: SECRET,
      source,
      severity,
      group,
      details: { note },
    });
    expect(await send({ alerts: [flushedAlert({ alertname: 'Down' })] })).toMatchObject({ templateErrors: 4 });
    expect(JSON.parse(service.received[0]?.body ?? '')).toMatchObject({
      payload: { source: 'FIRING Down', severity: 'error' },
    });
  });

  it('keeps a label that looks like YAML as text', async () => {
    const { send, service } = await rig('pagerduty', {
      service_key: SECRET,
      details: { note: '{{ .CommonLabels.note }}' },
    });
    const labels = { note: 'a: ["b"]\n# c' };
    await send({ alerts: [flushedAlert(labels)] });
    expect(JSON.parse(service.received[0]?.body ?? '')).toMatchObject({ details: { ...labels, firing: [{ labels }] } });
  });
});
