// An application that is instrumented with OpenTelemetry's JavaScript SDK, which is installed only for this test.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { launch, type LaunchedProcess, runToEnd } from '@tandem/testing';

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
const { endpoints, pushes, intervalMs } = JSON.parse(process.argv[2]);
const exporters = endpoints.map(({ url, type }) => {
  const { OTLPMetricExporter } = require('@opentelemetry/exporter-metrics-otlp-' + type);
  return new OTLPMetricExporter({ url });
});
const reader = new (class extends MetricReader {})();
const resource = resourceFromAttributes({ 'service.name': 'shop', 'host.name': 'web-1' });
const meter = new MeterProvider({ resource, readers: [reader] }).getMeter('shop');
const requests = meter.createCounter('app.requests');
const wait = meter.createHistogram('app.wait', { unit: 'ms' });
(async () => {
  for (let push = 1; push <= pushes; push++) {
    requests.add(1, { 'http.route': '/' });
    wait.record(push);
    const { resourceMetrics } = await reader.collect();
    for (const exporter of exporters) exporter.export(resourceMetrics, () => undefined);
    await new Promise((resolve) => setTimeout(resolve, intervalMs));
  }
})();
`;

/** Installs the application in a folder and starts it. It ends after its last push. */
export async function launchApplication(dir: string, application: Application): Promise<LaunchedProcess> {
  const args = ['install', '--prefix=.', '--ignore-scripts', '--no-audit', '--no-fund', ...PACKAGES];
  const { exit, output } = await runToEnd({ name: 'npm', command: 'npm', args, cwd: dir, timeoutMs: 120_000 });
  if (exit.code !== 0) throw new Error(`cannot install the SDK: ${output}`);
  const script = join(dir, 'application.cjs');
  await writeFile(script, SOURCE);
  return launch({ name: 'application', command: process.execPath, args: [script, JSON.stringify(application)] });
}
