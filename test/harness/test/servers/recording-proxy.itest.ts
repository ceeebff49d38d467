import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { compress, encode, REQUEST_HEADERS } from '@tandem/remote-write';

import { Recording } from '../../data/recording.ts';
import { RecordingProxy } from '../../servers/recording-proxy.ts';

const NOW = 1_780_000_000_000;
const LABELS = [
  { name: '__name__', value: 'load_steady_total' },
  { name: '__replica__', value: 'a' },
];

describe('the recording proxy', () => {
  let ingest: Server;
  let ingestUrl = '';
  let status = 204;
  let requests = 0;
  let recording: Recording;
  let proxy: RecordingProxy;

  const open = async (offsetMs: number): Promise<void> => {
    proxy = await new RecordingProxy({ replica: 'a', ingestUrl, offsetMs, recording }).start();
  };
  const send = async (url: string): Promise<number> => {
    const body = compress(encode('v1', [{ labels: LABELS, samples: [{ timestampMs: NOW, value: 7 }] }]));
    const headers = REQUEST_HEADERS.v1;
    const response = await fetch(url, { method: 'POST', headers, body: new Uint8Array(body) });
    await response.arrayBuffer();
    return response.status;
  };

  beforeEach(async () => {
    requests = 0;
    status = 204;
    recording = new Recording();
    ingest = createServer((request, response) => {
      requests++;
      request.resume().on('end', () => response.writeHead(status).end());
    });
    await new Promise<void>((resolve) => ingest.listen(0, '127.0.0.1', resolve));
    ingestUrl = `http://127.0.0.1:${(ingest.address() as AddressInfo).port}/api/v1/write`;
  });
  afterEach(async () => {
    await proxy.stop();
    ingest.closeAllConnections();
    await new Promise((resolve) => ingest.close(resolve));
  });

  test('records acknowledged requests with shifted timestamps and without the replica label', async () => {
    await open(20_000);
    expect(await send(proxy.writeUrl)).toBe(204);
    expect(recording.series.map(({ key }) => key)).toEqual(['{"__name__":"load_steady_total"}']);
    expect(recording.requests).toMatchObject([
      { replica: 'a', series: [0], timestampsMs: [NOW + 20_000], values: [7] },
    ]);
    expect(recording.newestMs('a')).toBe(NOW + 20_000);
  });

  test('relays errors and does not record their requests', async () => {
    await open(0);
    status = 503;
    expect(await send(proxy.writeUrl)).toBe(503);
    expect(recording.requests).toEqual([]);
  });

  test('holds requests during a partition and delivers them when it heals', async () => {
    await open(0);
    proxy.link.silence();
    const held = send(proxy.writeUrl);
    // A direct request succeeds meanwhile.
    expect(await send(ingestUrl)).toBe(204);
    expect(requests).toBe(1);
    proxy.link.heal();
    expect(await held).toBe(204);
    expect(requests).toBe(2);
  });
});
