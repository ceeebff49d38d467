import { describe, expect, it } from '@jest/globals';
import { digest, launchPrometheus, prometheus3, Random, testRuns, testSeed } from '@tandem/testing';
import { onDemand, peerAnswers } from '@tandem/testing/suites';

import { Door, toProtobuf } from './door.ts';
import { CONFIGS, randomRequest } from './random-requests.ts';
import { linesOfPrometheus, linesOfRecords } from './stored.ts';

const answers = await peerAnswers(import.meta.url, prometheus3);

answers.describeSeeded('random requests', () => {
  const prometheus = onDemand(() =>
    launchPrometheus({ config: '', flags: ['--web.enable-otlp-receiver', '--enable-feature=exemplar-storage'] }),
  );

  describe.each(CONFIGS)('with %s', (name, otlp) => {
    it('make the series that they make in Prometheus, from protobuf and from JSON', async () => {
      const random = new Random(testSeed() + name.length);
      const door = new Door({ otlp });
      if (answers.isLive) await (await prometheus()).reload(JSON.stringify({ otlp }));
      for (let run = 0; run < testRuns(8); run++) {
        const id = `${name.replaceAll(' ', '-')}-${run}`;
        const request = randomRequest(random, id);
        const body = toProtobuf(request);
        expect(String((await door.post(body)).body)).toBe('');
        const ours = linesOfRecords(door.records.splice(0));
        expect(await door.post(request)).toMatchObject({ status: 200, body: '{}' });
        expect(linesOfRecords(door.records.splice(0))).toEqual(ours);
        const theirs = await answers.ask([otlp, request], async () => {
          const { url } = await prometheus();
          const headers = { 'content-type': 'application/x-protobuf' };
          const response = await fetch(`${url}/api/v1/otlp/v1/metrics`, { method: 'POST', headers, body });
          expect(await response.text()).toBe('');
          const lines = await linesOfPrometheus(url, 'case', id);
          expect(ours).toEqual(lines);
          return digest(lines);
        });
        expect(digest(ours)).toBe(theirs);
      }
    });
  });
});
