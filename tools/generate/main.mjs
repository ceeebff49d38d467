// `npm run generate` writes the generated files. With `-- --check` it lists the stale ones and fails.
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { format } from 'oxfmt';
import { generateAvro } from './avro.mjs';
import { generateChartRules } from './chart.mjs';
import { generateDashboards } from './dashboards.mjs';
import { generateOtlp } from './otlp.mjs';
import { generateProto } from './proto.mjs';
import { generateReference } from './reference.mjs';
import { generateWasm } from './wasm.mjs';
import { readJson, ROOT } from '../run.mjs';

/** Each generator returns file contents by path. A folder named 'generated' holds only such files. */
const GENERATORS = [
  generateProto,
  generateOtlp,
  generateAvro,
  generateWasm,
  generateReference,
  generateDashboards,
  generateChartRules,
];

async function wanted() {
  const files = new Map();
  for (const generate of GENERATORS) {
    for (const [path, content] of await generate(ROOT)) files.set(path, await formatted(path, content));
  }
  return files;
}

/** Formats the TypeScript that we generate. The output of other tools stays as it is. */
async function formatted(path, content) {
  if (!path.endsWith('.ts') || path.endsWith('.d.ts')) return content;
  const { code, errors } = await format(path, content, readJson('.oxfmtrc.json'));
  if (errors.length > 0) throw new Error(`cannot format ${path}: ${errors[0].message}`);
  return code;
}

async function current(path) {
  try {
    return await readFile(join(ROOT, path));
  } catch (error) {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Files in folders named 'generated' that nothing generates any more. */
async function leftovers(files) {
  const found = [];
  const folders = new Set(Array.from(files.keys(), dirname));
  for (const folder of [...folders].filter((path) => basename(path) === 'generated')) {
    const names = await readdir(join(ROOT, folder)).catch(() => []);
    found.push(...names.map((name) => `${folder}/${name}`).filter((path) => !files.has(path)));
  }
  return found;
}

async function main() {
  const check = process.argv.includes('--check');
  const files = await wanted();
  const stale = [];
  for (const [path, content] of files) {
    if ((await current(path))?.equals(Buffer.from(content))) continue;
    stale.push(path);
    if (check) continue;
    await mkdir(dirname(join(ROOT, path)), { recursive: true });
    await writeFile(join(ROOT, path), content);
  }
  for (const path of await leftovers(files)) {
    stale.push(path);
    if (!check) await rm(join(ROOT, path));
  }
  for (const path of stale) console.log(`${check ? 'stale' : 'written'}: ${path}`);
  if (check && stale.length > 0) console.error('run: npm run generate');
  return check && stale.length > 0 ? 1 : 0;
}

process.exitCode = await main();
