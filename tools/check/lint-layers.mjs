// This lint rule holds the direction of imports inside a package. Nx's rule holds it between packages.
//
// Each package.json lists the folders and files of its `src` under `tandem.layers`, lowest first; "." stands for the
// remaining files directly in `src`. A file may import its own layer and the ones before it. Layers in a nested
// list lie side by side, and do not import each other. Code under one of the paths in `tandem.pure` has no I/O, clock
// or randomness, and imports only pure code.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { ROOT } from '../run.mjs';

const PURE_LIBRARIES = /^(?:node:buffer|@tandem\/runtime\/zstd|avsc|protobufjs|re2js|snappy|xxhash-wasm|yaml)(?:\/|$)/;
const IMPURE_GLOBALS = new Set(['process', 'setTimeout', 'setInterval', 'setImmediate', 'fetch']);
const IMPURE_MEMBERS = new Set(['Date.now', 'Math.random', 'performance.now']);

const manifests = new Map();

function manifestOf(folder) {
  if (!manifests.has(folder)) manifests.set(folder, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')));
  return manifests.get(folder);
}

/** Finds the package and the layer of a file. Tests, which lie beside `src`, have none. */
function locate(file) {
  let folder = dirname(file);
  while (!existsSync(join(folder, 'package.json'))) folder = dirname(folder);
  const { root = 'src', layers = [], pure = [] } = manifestOf(folder).tandem ?? {};
  const path = relative(join(folder, root), file);
  if (path.startsWith('..')) return undefined;
  const holdsFile = (entry) => (entry === '.' ? !path.includes('/') : `${path}/`.startsWith(`${entry}/`));
  const [layer] = layers
    .flat()
    .filter(holdsFile)
    .sort((a, b) => b.length - a.length);
  const rank = layers.findIndex((entry) => [entry].flat().includes(layer));
  return { folder, path, layer, rank, isPure: pure.some(holdsFile) };
}

/** Returns the source file that an import names, or undefined for a library. */
function resolveImport(specifier, importer) {
  if (specifier.startsWith('.')) return resolve(dirname(importer), specifier);
  const [, name, subpath] = /^(@tandem\/[^/]+)(.*)$/.exec(specifier) ?? [];
  if (name === undefined) return undefined;
  const folder = realpathSync(join(ROOT, 'node_modules', name));
  return join(folder, manifestOf(folder).exports[`.${subpath}`]?.['@tandem/source'] ?? 'package.json');
}

function create(context) {
  const here = locate(context.filename);
  if (here === undefined) return {};
  const report = (node, message) => context.report({ node, message });
  const reportImpure = (node, name) => report(node, `Pure code cannot use ${name}. Pass it in as an argument.`);

  function checkImport({ source }) {
    if (typeof source?.value !== 'string') return;
    const file = resolveImport(source.value, context.filename);
    const there = file === undefined ? undefined : locate(file);
    if (there?.folder === here.folder && there.rank > here.rank) {
      report(source, `The layer "${here.layer}" cannot import the higher layer "${there.layer}".`);
    }
    if (there?.folder === here.folder && there.rank === here.rank && there.layer !== here.layer) {
      report(source, `The layer "${here.layer}" cannot import the layer "${there.layer}" beside it.`);
    }
    if (here.isPure && there?.isPure !== true && !PURE_LIBRARIES.test(source.value)) reportImpure(source, source.value);
  }

  return {
    Program(node) {
      if (here.rank === -1) report(node, `No entry of tandem.layers in package.json covers ${here.path}.`);
      if (!here.isPure) return;
      const { through, variables } = context.sourceCode.scopeManager.globalScope;
      for (const { identifier } of [...through, ...variables.flatMap(({ references }) => references)]) {
        const member = `${identifier.name}.${identifier.parent.property?.name}`;
        if (IMPURE_GLOBALS.has(identifier.name)) reportImpure(identifier, identifier.name);
        if (IMPURE_MEMBERS.has(member)) reportImpure(identifier, member);
      }
    },
    ImportDeclaration: checkImport,
    ImportExpression: checkImport,
    ExportNamedDeclaration: checkImport,
    ExportAllDeclaration: checkImport,
  };
}

export const layers = { create };
