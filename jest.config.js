import preset from './jest.preset.js';

/** All packages in one run; `npm test` picks the lanes (test/check). */
export default {
  testTimeout: preset.testTimeout,
  // Node 20 never frees the ES modules of a finished file, so a worker is replaced before its heap slows it down.
  workerIdleMemoryLimit: '600MB',
  testSequencer: '<rootDir>/tools/jest/sequencer.js',
  projects: [
    '<rootDir>/libs/{domain,codec,platform,adapters}/*/jest.config.js',
    '<rootDir>/libs/testing/jest.config.js',
    '<rootDir>/services/*/jest.config.js',
    '<rootDir>/test/*/jest.config.js',
  ],
};
