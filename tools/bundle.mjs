// Joins what tsc has built, and its dependencies, into a few files. Node spends more than half of Tandem's start on
// finding and linking some hundred modules. Whatever a command imports lazily stays a file of its own.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { build } from 'rolldown';
import { ROOT } from './run.mjs';

const dir = join(ROOT, 'services/tandem/dist/bundle');

/** Modules find pages and the version relative to themselves, so each keeps the address that it had. */
const keepModuleUrls = {
  name: 'keep-module-urls',
  transform: {
    filter: { id: { include: /\/dist\//, exclude: /node_modules/ }, code: 'import.meta.url' },
    handler: (code, id) => ({
      code: code.replaceAll('import.meta.url', `new URL(${JSON.stringify(relative(dir, id))}, import.meta.url).href`),
      map: null,
    }),
  },
};

const { output } = await build({
  write: false,
  cwd: ROOT,
  input: 'services/tandem/dist/main.js',
  platform: 'node',
  tsconfig: false,
  // These load native code from their own folders.
  external: ['lmdb', 'snappy', '@node-rs/crc32'],
  plugins: [keepModuleUrls],
  output: { dir, keepNames: true, sourcemap: true, sourcemapExcludeSources: true },
});

// A running Tandem may import one of these files at any time, so those that are unchanged stay untouched.
const files = new Map(output.map(({ fileName, code, source }) => [fileName, code ?? source]));
mkdirSync(dir, { recursive: true });
for (const [name, text] of files) {
  const path = join(dir, name);
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}
for (const name of readdirSync(dir)) if (!files.has(name)) rmSync(join(dir, name));
