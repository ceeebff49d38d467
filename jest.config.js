import preset from './jest.preset.js';

/** All packages are one Jest project, so that each source is compiled once. `npm test` picks the lanes. */
export default {
  ...preset,
  // Node 20 never frees the ES modules of a finished file, so a worker is replaced before its heap slows it down.
  workerIdleMemoryLimit: '600MB',
  testSequencer: '<rootDir>/tools/jest/sequencer.js',
  roots: ['<rootDir>/libs', '<rootDir>/services', '<rootDir>/test'],
};
