// Tests are short runs, for which V8 optimises too early and collects too often. These flags trade peak
// speed and memory for less CPU. They are tuned for Node 20, and later versions reject some of them.

const COMPILER = ['--interrupt-budget=500000', '--max-inlined-bytecode-size-cumulative=200'];
const COLLECTOR = ['--single-threaded-gc', '--min-semi-space-size=16', '--initial-old-space-size=256'];

/** The flags for Jest. */
export const SHORT_RUN_FLAGS = process.versions.node.startsWith('20.') ? [...COMPILER, ...COLLECTOR] : [];

/**
 * The flags for a server under test. It keeps the collector of production, because tests measure its memory. Outside
 * Jest, as in the benchmarks, there are none.
 */
export const SERVER_FLAGS = COMPILER.filter((flag) => process.execArgv.includes(flag));
