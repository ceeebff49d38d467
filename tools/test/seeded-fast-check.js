// Tests get this module for `fast-check`, so that every property has the seed of the run, as `testSeed` of
// @tandem/testing gives it to other tests. A setup file would load the library for the other tests too.
import { configureGlobal } from '../../node_modules/fast-check/lib/fast-check.js';

configureGlobal({ seed: Number(process.env.TANDEM_SEED ?? 1) });

export * from '../../node_modules/fast-check/lib/fast-check.js';
