import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { acquireBinary, type Requirement } from '@tandem/testing';
import { parse } from 'yaml';

import { outputOf } from '../output-of.ts';
import type { Manifest } from './manifests.ts';

const OPERATOR = 'github.com/prometheus-operator/prometheus-operator@v0.85.0';
const KEDA = 'github.com/kedacore/keda/v2@v2.17.2';

const FILES = [
  [OPERATOR, 'jsonnet/prometheus-operator/servicemonitors-crd.json'],
  [OPERATOR, 'jsonnet/prometheus-operator/prometheusrules-crd.json'],
  [OPERATOR, 'jsonnet/prometheus-operator/prometheuses-crd.json'],
  [KEDA, 'config/crd/bases/keda.sh_scaledobjects.yaml'],
] as const;

/** The definitions are read from their projects' Go modules. */
export const customResources: Requirement = {
  name: 'kubernetes-schemas',
  acquire: () => Promise.all([OPERATOR, KEDA].map(download)),
};

export function readDefinitions(): Promise<Manifest[]> {
  return Promise.all(
    FILES.map(async ([module, file]) => {
      const text = await readFile(join(await download(module), file), 'utf8');
      return (file.endsWith('.json') ? JSON.parse(text) : parse(text)) as Manifest;
    }),
  );
}

async function download(module: string): Promise<string> {
  const go = await acquireBinary({ binary: 'go', condaPackage: 'go-nocgo' });
  const output = await outputOf([go, 'mod', 'download', '-json', module], { cwd: tmpdir() });
  const folder = /"Dir": "(.+)"/.exec(output)?.[1];
  if (folder === undefined) throw new Error(`cannot download ${module}: ${output}`);
  return folder;
}
