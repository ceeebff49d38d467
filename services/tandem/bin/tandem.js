#!/usr/bin/env node
import { existsSync } from 'node:fs';
import module from 'node:module';
import { fileURLToPath } from 'node:url';

// The bundle from `npm run build` starts faster. Running tsc alone produces only dist/main.js.
const main = ['../dist/bundle/main.js', '../dist/main.js']
  .map((path) => new URL(path, import.meta.url))
  .find(existsSync);
if (main !== undefined) {
  // The compile cache needs Node 22.8. Its contents are executed, so it is stored next to the code, where it has the
  // same write permissions. A read-only image runs without it.
  module.enableCompileCache?.(fileURLToPath(new URL('../dist/.compile-cache', import.meta.url)));
  await import(main.href);
} else {
  process.stderr.write('tandem: not built yet: run "npm run build" first\n');
  process.exitCode = 2;
}
