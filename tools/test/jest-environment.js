import { appendFileSync } from 'node:fs';
import vm from 'node:vm';
import { TestEnvironment } from 'jest-environment-node';
import { cpuTimeMs } from './cpu-time.js';
import { keepCompiledCode } from './keep-compiled-code.js';

keepCompiledCode();

/** Jest's environment for Node, without the costs that the same code does not have outside Jest. */
export default class extends TestEnvironment {
  #cpuBeforeMs = cpuTimeMs();
  #testPath;

  /**
   * In the context that Jest makes for a file, every read of a global calls into Node's C++ and then through a proxy.
   * This one has an ordinary global object.
   */
  constructor(config, context) {
    const { createContext } = vm;
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
    this.#testPath = context.testPath;
  }

  /** `describe-files.js` needs the tree of tests, which Jest shows only to an environment. */
  handleTestEvent({ name }, state) {
    if (name === 'setup') this.global[Symbol.for('tandem.jestState')] = state;
  }

  /** Jest's report has no place for a file's CPU time, so `npm test` names a file for it. */
  async teardown() {
    await super.teardown();
    const file = process.env.JEST_CPU_TIMES;
    if (file === undefined) return;
    appendFileSync(file, `${JSON.stringify([this.#testPath, Math.round(cpuTimeMs() - this.#cpuBeforeMs)])}\n`);
  }
}
