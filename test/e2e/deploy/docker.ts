import { acquireBinary, DOCKER } from '@tandem/testing';

import { outputOf } from './output-of.ts';

/** Runs Docker's client against the lane's engine. @throws {Error} with its output, if it fails */
export async function docker(...args: readonly string[]): Promise<string> {
  return outputOf([await acquireBinary(DOCKER), ...args]);
}

/** Fills in a Go template with what the engine knows of a container, as in `{{.State.ExitCode}}`. */
export async function inspect(container: string, template: string): Promise<string> {
  return (await docker('container', 'inspect', `--format=${template}`, container)).trim();
}
