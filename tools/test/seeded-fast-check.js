// Every property gets the seed of the run, as `testSeed` of @tandem/testing gives it to other tests.
import fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env.TANDEM_SEED ?? 1) });
