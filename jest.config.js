/** All packages are one Jest project, so that each source is compiled once. `npm test` picks the lanes. */
export default {
  testEnvironment: '<rootDir>/tools/test/jest-environment.js',
  moduleNameMapper: { '^fast-check$': '<rootDir>/tools/test/seeded-fast-check.js' },
  testMatch: ['<rootDir>/**/*.{test,itest,e2e}.ts'],
  extensionsToTreatAsEsm: ['.ts'],
  testEnvironmentOptions: { customExportConditions: ['@tandem/source', 'node', 'node-addons'] },
  transform: {
    '^.+\\.ts$': [
      '@swc/jest',
      {
        jsc: { parser: { syntax: 'typescript' }, target: 'esnext' },
        module: { type: 'es6' },
        sourceMaps: true,
      },
    ],
  },
  transformIgnorePatterns: ['/node_modules/', '/dist/'],
  // This only ends a test that hangs; no test asserts by it how fast something is.
  testTimeout: 300_000,
  modulePathIgnorePatterns: ['<rootDir>/(?!.*node_modules/)(?:.*/)?dist/'],
  // Jest keeps the ES modules of a finished file, so a worker is replaced before its heap slows it down.
  workerIdleMemoryLimit: '600MB',
  testSequencer: '<rootDir>/tools/test/jest-sequencer.js',
  roots: ['<rootDir>/libs', '<rootDir>/services', '<rootDir>/test', '<rootDir>/bench'],
};
