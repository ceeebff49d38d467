/** Generates the description of OpenTelemetry's messages, from which protobufjs makes ingest's decoders. */
import { join } from 'node:path';
import protobuf from 'protobufjs';

const SOURCE = 'opentelemetry/proto/collector/metrics/v1/metrics_service.proto';
const TARGET = 'services/ingest/src/otlp/generated/descriptor.ts';

/**
 * @param {string} root the repository
 * @returns {Map<string, string>} content by path from the root
 */
export function generateOtlp(root) {
  const messages = new protobuf.Root();
  messages.resolvePath = (_, path) => join(root, 'proto', path);
  // An asynchronous load would list the files in the order in which their reads end.
  messages.loadSync(SOURCE);
  // The options only name packages in other languages, and the service is gRPC's.
  const unused = new Set(['options', 'reserved', 'MetricsService']);
  const json = JSON.stringify(messages.toJSON(), (key, value) => (unused.has(key) ? undefined : value));
  const text = `// Generated from proto/opentelemetry by tools/generate/otlp.mjs. Do not edit.
// The messages are Copyright The OpenTelemetry Authors, under the Apache License 2.0.
export const DESCRIPTOR: string = ${JSON.stringify(json)};
`;
  return new Map([[TARGET, text]]);
}
