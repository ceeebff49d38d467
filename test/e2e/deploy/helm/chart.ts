import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { acquireBinary, HELM, program, ROOT, runToEnd, tempDir } from '@tandem/testing';
import { parseAllDocuments } from 'yaml';

import type { Manifest } from './manifests.ts';

export const helm = program(HELM);

export const HELM_FOLDER = join(ROOT, 'deploy', 'helm');
export const NAMESPACE = 'monitoring';

export interface Release {
  readonly name?: string;
  readonly example?: 'single' | 'split' | undefined;
  /** These override the example's values. */
  readonly values?: object;
  /** Another version of `deploy/helm`. */
  readonly folder?: string;
  /** Whether `render` includes the hook that migrates the log. */
  readonly withHooks?: boolean;
  /** The cluster to use. Without it, only commands that need none may run. */
  readonly kubeconfig?: string;
}

/** Runs a Helm command on the chart and returns its output, or throws with it. */
export async function runHelm(command: readonly string[], release: Release): Promise<string> {
  const { example, values, folder = HELM_FOLDER, kubeconfig } = release;
  const scratch = tempDir('helm');
  const file = join(scratch.path, 'values.json');
  await writeFile(file, JSON.stringify({ image: { repository: 'registry.example.org/tandem' }, ...values }));
  const files = example === undefined ? [file] : [join(folder, 'examples', `${example}.yaml`), file];
  const { exit, output } = await runToEnd({
    name: 'helm',
    command: await acquireBinary(HELM),
    args: [
      ...command,
      join(folder, 'tandem'),
      `--namespace=${NAMESPACE}`,
      ...(kubeconfig === undefined ? ['--kube-version=1.30.0'] : []),
      ...files.map((path) => `--values=${path}`),
    ],
    env: {
      KUBECONFIG: kubeconfig ?? join(scratch.path, 'no-cluster'),
      KUBECACHEDIR: kubeconfig && `${kubeconfig}-cache`,
    },
  });
  await scratch.remove();
  if (exit.code !== 0) throw new Error(output);
  return output;
}

export async function render(release: Release): Promise<Manifest[]> {
  const flags = release.withHooks === true ? [] : ['--no-hooks'];
  return parseManifests(await runHelm(['template', ...flags, release.name ?? 'tandem'], release));
}

export function parseManifests(text: string): Manifest[] {
  // Kubernetes reads YAML 1.1, in which an unquoted "on" is a boolean.
  return parseAllDocuments(text, { version: '1.1' }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    return document.toJS() as Manifest;
  });
}
