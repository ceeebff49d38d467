// Joins the sources and their dependencies into a few files. Node spends more than half of Tandem's start on
// finding and linking some hundred modules. Whatever a command imports lazily stays a file of its own.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { build } from 'rolldown';
import { bundleConsole } from './bundle-console.mjs';
import { findCommit } from './commit.mjs';
import { readJson, ROOT } from '../run.mjs';

const dir = join(ROOT, 'services/tandem/dist/bundle');

/** Modules find their package's `assets` folder and the version relative to themselves, so each keeps the address that it had. */
const keepModuleUrls = {
  name: 'keep-module-urls',
  transform: {
    filter: { id: { include: /\.ts$/, exclude: /node_modules/ }, code: 'import.meta.url' },
    handler: (code, id) => ({
      code: code.replaceAll('import.meta.url', `new URL(${JSON.stringify(relative(dir, id))}, import.meta.url).href`),
      map: null,
    }),
  },
};

/**
 * These packages load native code from their own folders, so they stay outside. Requiring them is faster than
 * importing them, because Node then does not scan them for their exports.
 */
const NATIVE = Object.keys(readJson('package.json').dependencies);
const requireNative = {
  name: 'require-native',
  resolveId: {
    filter: { id: new RegExp(`^(?:${NATIVE.join('|')})$`) },
    handler: (id, _importer, { kind }) => (kind === 'require-call' ? { id, external: true } : `native:${id}`),
  },
  load: {
    filter: { id: /^native:/ },
    handler: (id) => `module.exports = require('${id.replace('native:', '')}');`,
  },
};

const OPTIONAL = Object.keys(readJson('libs/rule-sources/package.json').optionalDependencies);

const { output } = await build({
  write: false,
  cwd: ROOT,
  // A child process or thread needs a file of its own to start from.
  input: [
    'services/tandem/src/main.ts',
    'services/tandem/src/process/alerts-thread/alerts-worker.ts',
    'services/tandem/src/process/partitions/partition-worker.ts',
    'services/tandem/src/process/rollup-thread/rollup-worker.ts',
    'services/rule-tools/src/trials/trial-process.ts',
    'libs/access/src/users/password-worker.ts',
  ],
  resolve: {
    conditionNames: ['@tandem/source', 'node', 'default'],
    alias: {
      // avsc's main entry also compiles the schemas of its RPC and container files, which Tandem does not use.
      avsc: join(ROOT, 'node_modules/avsc/etc/browser/avsc-types.js'),
      // npm installs this library once for each workspace that uses it, and every start would load several copies.
      yaml: createRequire(join(ROOT, 'libs/runtime/package.json')).resolve('yaml'),
    },
  },
  platform: 'node',
  tsconfig: false,
  onLog(level, log, handle) {
    // An optional library stays outside if it is not installed, and only its feature fails.
    if (log.code === 'UNRESOLVED_IMPORT' && OPTIONAL.includes(log.exporter)) return;
    if (log.code === 'UNRESOLVED_IMPORT') throw new Error(`${log.message}\nIf a library is missing, run "npm ci".`);
    handle(level, log);
  },
  plugins: [keepModuleUrls, requireNative],
  output: {
    dir,
    keepNames: true,
    // ASCII without comments is faster to decode and parse. Names and line breaks stay, for stack traces.
    comments: { legal: true, annotation: false, jsdoc: false },
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
    sourcemap: true,
    sourcemapExcludeSources: true,
  },
});

// A running Tandem may import one of these files at any time, so those that are unchanged stay untouched.
const files = new Map(output.map(({ fileName, code, source }) => [fileName, code ?? source]));
for (const [name, text] of await bundleConsole(dir)) files.set(name, text);
files.set('commit.txt', `${findCommit()}\n`);
mkdirSync(dir, { recursive: true });
for (const [name, text] of files) {
  const path = join(dir, name);
  if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
}
for (const name of readdirSync(dir)) if (!files.has(name)) rmSync(join(dir, name));
