#!/usr/bin/env node
import { existsSync } from 'node:fs';
import module from 'node:module';
import { fileURLToPath } from 'node:url';

/** npm only warns of an older Node, which would then fail at the first function that it lacks. */
const LEAST_NODE = '26.15';

function isOlderThan(version) {
  const [major, minor] = process.versions.node.split('.').map(Number);
  const [leastMajor, leastMinor] = version.split('.').map(Number);
  return major < leastMajor || (major === leastMajor && minor < leastMinor);
}

// The bundle from `npm run build` starts faster. Running tsc alone produces only dist/main.js.
const main = ['../dist/bundle/main.js', '../dist/main.js']
  .map((path) => new URL(path, import.meta.url))
  .find(existsSync);
if (isOlderThan(LEAST_NODE)) {
  process.stderr.write(
    `tandem: Node.js ${LEAST_NODE} or newer is needed, but ${process.execPath} is ${process.version}\n`,
  );
  process.exitCode = 2;
} else if (main === undefined) {
  process.stderr.write('tandem: not built yet: run "npm run build" first\n');
  process.exitCode = 2;
} else {
  // The contents of the compile cache are executed, so it is stored next to the code, where it has the same write
  // permissions. A read-only image runs without it.
  module.enableCompileCache(fileURLToPath(new URL('../dist/.compile-cache', import.meta.url)));
  await import(main.href);
}
