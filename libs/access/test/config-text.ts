import { type ConfigOf, formatProblem, parseConfig, section } from '@tandem/runtime/config';
import { z } from 'zod';

import { tenantKeys, webSection } from '../src/config.ts';

const schema = section({
  web: webSection,
  ingest: section({ ...tenantKeys, default_tenant: z.string().default('anonymous') }),
  console: section({ mode: z.enum(['full', 'read-only']).optional() }),
});

/** Parses the sections of tandem.yaml that decide on access. */
export function configFromText(text: string): ConfigOf<typeof schema> {
  const outcome = parseConfig(schema, { argv: [], env: {}, text });
  if (!outcome.ok) throw new Error(outcome.problems.map(formatProblem).join('\n'));
  return outcome.config;
}
