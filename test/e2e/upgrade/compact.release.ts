import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterEach, expect, test } from '@jest/globals';
import { acquireKafka, kafka, launchTandem, runTandem, type TandemPeer, tempDir, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaConfig } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { metric } from '../../harness/stage/tandem-api.ts';
import { has, OLD_COMMITS, oldBuild } from './old-build.ts';

const ends: (() => unknown)[] = [];
afterEach(() => runAllSteps(ends.splice(0)));

for (const commit of OLD_COMMITS.filter((old) => !has(old, 'compact'))) {
  const describeWith = await requires(oldBuild(commit), kafka);

  describeWith(`stream.encoding compact beside a forward of ${commit}`, () => {
    test('is held back with a finding, and takes effect once a new forward has replaced it', async () => {
      const broker = await acquireKafka();
      const store = await new Recorder().start();
      const folder = tempDir('compact');
      ends.push(
        () => broker.stop(),
        () => store.stop(),
        () => folder.remove(),
      );
      const config = `${forwardTo({ store })}${kafkaConfig(broker, {})}`;
      const compact = `${config}  encoding: compact\n`;
      const launch = async (command: string, text: string, script?: string): Promise<TandemPeer> => {
        const peer = await launchTandem({ command, config: text, script });
        ends.unshift(() => peer.stop());
        return peer;
      };
      await writeFile(join(folder.path, 'tandem.yaml'), config);
      for (const script of [oldBuild(commit).script, undefined])
        expect((await runTandem(['topics', 'create'], { cwd: folder.path, script })).exit.code).toBe(0);
      const old = await launch('forward', config, oldBuild(commit).script);
      await until(async () => (await (await fetch(`${old.url}/metrics`)).text()).includes('_lag_records{'), {
        what: 'the old forward to hold a partition',
      });

      const ingest = await launch('ingest', compact);
      await until(() => ingest.process.output.text.includes('is too old to read it'), { what: 'the finding' });
      expect(ingest.process.output.text).not.toContain('new records are written in this encoding');

      await launch('forward', compact);
      await old.stop();
      await until(() => metric(ingest.url, 'tandem_stream_writes_compact'), { what: 'the switch' });
      expect(await metric(ingest.url, 'tandem_stream_compact_held_back')).toBe(0);
    });
  });
}
