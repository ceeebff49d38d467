// An application that is instrumented with OpenTelemetry's JavaScript SDK, which is installed only for this test.
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import {
  digest,
  launch,
  type LaunchedProcess,
  type Requirement,
  runToEnd,
  TOOLS_CACHE,
  withFileLock,
} from '@tandem/testing';

const PACKAGES = [
  '@opentelemetry/api@1.9.1',
  '@opentelemetry/resources@2.12.2',
  '@opentelemetry/sdk-metrics@2.12.2',
  '@opentelemetry/exporter-metrics-otlp-http@0.223.3',
  '@opentelemetry/exporter-metrics-otlp-proto@0.223.3',
];

export interface Application {
  /** Each gets the same pushes. */
  readonly endpoints: readonly { readonly url: string; readonly type: 'http' | 'proto' }[];
  readonly pushes: number;
  readonly intervalMs: number;
}

const SOURCE = `
const { MeterProvider, MetricReader } = require('@opentelemetry/sdk-metrics');
const { resourceFromAttributes } = require('@opentelemetry/resources');
const { endpoints, pushes, intervalMs } = JSON.parse(process.argv[1]);
const exporters = endpoints.map(({ url, type }) => {
  const { OTLPMetricExporter } = require('@opentelemetry/exporter-metrics-otlp-' + type);
  return new OTLPMetricExporter({ url });
});
const reader = new (class extends MetricReader {})();
const resource = resourceFromAttributes({ 'service.name': 'shop', 'host.name': 'web-1' });
const meter = new MeterProvider({ resource, readers: [reader] }).getMeter('shop');
const requests = meter.createCounter('app.requests');
const wait = meter.createHistogram('app.wait', { unit: 'ms' });
let sent = exporters.map(() => Promise.resolve());
(async () => {
  for (let push = 1; push <= pushes; push++) {
    requests.add(1, { 'http.route': '/' });
    wait.record(push);
    const { resourceMetrics } = await reader.collect();
    // An exporter sends one push at a time, so that none overtakes another.
    const send = (exporter) => new Promise((resolve) => exporter.export(resourceMetrics, resolve));
    sent = exporters.map((exporter, at) => sent[at].then(() => send(exporter)));
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
})();
`;

const FOLDER = join(TOOLS_CACHE, `opentelemetry-sdk-${digest(PACKAGES)}`);
const INSTALL_TIMEOUT_MS = 15 * 60 * 1000;

/** The SDK stays installed for later runs. */
export const sdk: Requirement = {
  name: 'opentelemetry-sdk',
  acquire: async () => {
    await mkdir(FOLDER, { recursive: true });
    await withFileLock(join(FOLDER, 'lock'), INSTALL_TIMEOUT_MS, async () => {
      const complete = join(FOLDER, 'complete');
      if (existsSync(complete)) return;
      const args = ['install', '--prefix=.', '--ignore-scripts', '--no-audit', '--no-fund', ...PACKAGES];
      const install = { name: 'npm', command: 'npm', args, cwd: FOLDER, timeoutMs: INSTALL_TIMEOUT_MS };
      const { exit, output } = await runToEnd(install);
      if (exit.code !== 0) throw new Error(`cannot install the SDK (${String(exit.code ?? exit.signal)}): ${output}`);
      await writeFile(complete, '');
    });
  },
};

/** Starts the application, which needs {@link sdk}. It ends after its last push. */
export function launchApplication(application: Application): Promise<LaunchedProcess> {
  const args = ['--input-type=commonjs', '--eval', SOURCE, JSON.stringify(application)];
  return launch({ name: 'application', command: process.execPath, args, cwd: FOLDER });
}
