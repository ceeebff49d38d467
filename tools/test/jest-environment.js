import { AsyncLocalStorage } from 'node:async_hooks';
import vm from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';
import { keepCompiledCode } from './keep-compiled-code.js';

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
   * In the context that Jest makes for a file, every read of a global calls into Node's C++ and then through a proxy.
   * This one has an ordinary global object.
   */
  constructor(...args) {
    const { createContext } = vm;
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(...args);
    } finally {
      vm.createContext = createContext;
    }
  }
}
