import { AsyncLocalStorage } from 'node:async_hooks';
import { runInContext } from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';
import { keepCompiledCode } from './keep-compiled-code.js';

/** Built-ins that hot loops use and no test replaces. Fake timers replace `Date`, so it is not among them. */
const BUILT_INS = `Array, ArrayBuffer, BigInt, Boolean, DataView, Error, Float64Array, Int32Array, JSON, Map, Math,
  Number, Object, Promise, Set, String, Symbol, Uint8Array, Uint32Array`;

/**
 * Jest keeps the running test in an `AsyncLocalStorage`, which makes every promise several times slower before Node 24.
 * Without it, an uncaught error or an unhandled rejection fails the file instead of one of its tests.
 */
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (store, callback, ...args) {
  const isOfJest = (store?.test ?? store?.hook)?.asyncError !== undefined;
  return isOfJest ? callback(...args) : run.call(this, store, callback, ...args);
};

keepCompiledCode();

/** Jest's environment for Node, without the costs that the same code does not have outside Jest. */
export default class extends TestEnvironment {
  /**
   * Each file runs in a `vm` context, where every read of a global calls into Node's C++. A lexical binding of the same
   * name is found first. Jest's own remedy, `sandboxInjectedGlobals`, does not apply to ES modules.
   */
  async setup() {
    await super.setup();
    runInContext(`const { ${BUILT_INS} } = globalThis;`, this.getVmContext());
  }
}
