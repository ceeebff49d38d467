// A chart can read only its own files, so it gets a copy of Tandem's alerting rules.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

const RULES = 'deploy/prometheus/tandem.rules.yml';

export async function generateChartRules(root) {
  const rules = await readFile(join(root, RULES), 'utf8');
  const copy = `# "npm run generate" copies this file from ${RULES}.\n${rules}`;
  return new Map([['deploy/helm/tandem/generated/tandem.rules.yml', copy]]);
}
