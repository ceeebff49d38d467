/** Compiles WebAssembly text and AssemblyScript into TypeScript modules that hold the binary in base64. */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

const SOURCES = 'libs/remote-write/src';

const MODULES = [
  {
    target: `${SOURCES}/wire/generated/snappy-wasm.ts`,
    name: 'SNAPPY_WASM',
    does: 'decompresses snappy',
    folder: `${SOURCES}/wire/wasm`,
    extension: '.wat',
    compile: assemble,
  },
  {
    target: `${SOURCES}/wire/generated/walk-wasm.ts`,
    name: 'WALK_WASM',
    does: 'walks over a request',
    folder: `${SOURCES}/wire/wasm`,
    extension: '.as',
    compile: compileAssemblyScript,
  },
  {
    target: `${SOURCES}/compact/generated/columns-wasm.ts`,
    name: 'COLUMNS_WASM',
    does: 'sorts a request into columns and back',
    folder: `${SOURCES}/compact/wasm`,
    extension: '.as',
    compile: compileAssemblyScript,
  },
];

/**
 * Recompiles only modules whose sources changed, because the compiler is large and slow.
 *
 * @param {string} root the repository
 * @returns {Promise<Map<string, string>>} content by path from the root
 */
export async function generateWasm(root) {
  const files = new Map();
  for (const module of MODULES) {
    const sources = await sourcesOf(root, module);
    const digest = digestOf(sources);
    const current = await readFile(join(root, module.target), 'utf8').catch(() => '');
    files.set(
      module.target,
      isUpToDate(current, digest) ? current : contentOf(module, digest, await module.compile(sources)),
    );
  }
  return files;
}

async function sourcesOf(root, { folder, extension }) {
  const names = (await readdir(join(root, folder))).filter((name) => name.endsWith(extension)).sort();
  return new Map(
    await Promise.all(names.map(async (name) => [name, await readFile(join(root, folder, name), 'utf8')])),
  );
}

function digestOf(texts) {
  const hash = createHash('sha256');
  for (const [name, text] of texts) hash.update(`${name}\0${text}\0`);
  return hash.digest('hex');
}

function contentOf({ folder, extension, name, does }, digest, bytes) {
  const base64 = Buffer.from(bytes).toString('base64');
  return [
    `// Generated from ${folder}/*${extension} by tools/generate/wasm.mjs. Do not edit.`,
    `// ${digest} ${checksum(base64)}`,
    '',
    `/** The WebAssembly module that ${does}, in base64. */`,
    `export const ${name} =`,
    `  '${base64}';`,
    '',
  ].join('\n');
}

/** Checks that a generated file matches both the source digest and its own checksum. */
function isUpToDate(content, digest) {
  const header = /^\/\/ ([0-9a-f]{64}) ([0-9a-f]{64})$/m.exec(content);
  const base64 = /'([A-Za-z0-9+/=]+)'/.exec(content);
  return header?.[1] === digest && base64 !== null && header[2] === checksum(base64[1]);
}

function checksum(base64) {
  return createHash('sha256').update(base64).digest('hex');
}

async function assemble(sources) {
  const { default: wabt } = await import('wabt');
  const { parseWat } = await wabt();
  const [[name, text]] = sources;
  const module = parseWat(name, text);
  try {
    module.validate();
    return module.toBinary({}).buffer;
  } finally {
    module.destroy();
  }
}

/** The module allocates nothing and imports its memory, so it needs no runtime. */
const FLAGS = [
  '--runtime',
  'stub',
  '--importMemory',
  '--noExportMemory',
  '--initialMemory',
  '1',
  '--use',
  'abort=',
  '--noAssert',
  '-O3',
  '--converge',
  '--enable',
  'simd',
  '--enable',
  'bulk-memory',
];

async function compileAssemblyScript(sources) {
  const { default: asc } = await import('assemblyscript/asc');
  const written = new Map();
  const { error, stderr } = await asc.main(['module.ts', '--outFile', 'module.wasm', ...FLAGS], {
    // The compiler expects .ts files. The sources use .as so that other tools do not treat them as TypeScript.
    readFile: (name) => sources.get(name.replace(/\.ts$/, '.as')) ?? null,
    writeFile: (name, content) => written.set(name, content),
    listFiles: () => [],
  });
  if (error) throw new Error(`cannot compile AssemblyScript: ${error.message}\n${stderr}`);
  return written.get('module.wasm');
}
