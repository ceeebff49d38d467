import { cachedDataVersionTag } from 'node:v8';
import vm from 'node:vm';

/** Code that is used again would call `import()` on behalf of the test file that compiled it. */
const IMPORTS_LAZILY = /\bimport\(/u;

/** Jest compiles every module anew for each test file. This makes a worker compile it once. */
export function keepCompiledCode() {
  const { compileFunction, Script, SourceTextModule } = vm;

  // A script belongs to no context, so it also keeps the functions that V8 compiles at their first call.
  const scripts = new Map();
  vm.compileFunction = (code, parameters, options) => {
    if (options?.parsingContext === undefined || code.startsWith('#!') || IMPORTS_LAZILY.test(code)) {
      return compileFunction(code, parameters, options);
    }
    const { filename, parsingContext } = options;
    if (scripts.get(filename)?.code !== code) {
      const script = new Script(`(function (${parameters.join(', ')}) {\n${code}\n})`, { filename, lineOffset: -1 });
      scripts.set(filename, { code, script });
    }
    return scripts.get(filename).script.runInContext(parsingContext);
  };

  const modules = new Map();
  vm.SourceTextModule = function (code, options) {
    // V8 refuses code that it compiled under other flags, and a test may set one.
    const key = `${cachedDataVersionTag()} ${options.identifier}`;
    const known = modules.get(key);
    if (known?.code === code) return new SourceTextModule(code, { ...options, cachedData: known.cachedData });
    const module = new SourceTextModule(code, options);
    if (!IMPORTS_LAZILY.test(code)) modules.set(key, { code, cachedData: module.createCachedData() });
    return module;
  };
}
