/** The end of a test file's name decides its lane. */
const SUFFIXES = {
  unit: '.test.ts',
  integration: '.itest.ts',
  e2e: '.e2e.ts',
  chaos: '.chaos.ts',
  containers: '.containers.ts',
  release: '.release.ts',
} as const;

export type Lane = keyof typeof SUFFIXES;

export const LANES = Object.keys(SUFFIXES) as readonly Lane[];

/** `npm test -- services/dedup` runs the matching files of these lanes. Without a pattern it runs only `unit`. */
export const USUAL_LANES: readonly Lane[] = ['unit', 'integration', 'e2e'];

/** Returns nothing for what is no test file. */
export function laneOfFile(file: string): Lane | undefined {
  return LANES.find((lane) => file.endsWith(SUFFIXES[lane]));
}

/** Keeps the files of some lanes. */
export function inLanes(files: readonly string[], lanes: readonly Lane[]): string[] {
  return files.filter((file) => lanes.some((lane) => lane === laneOfFile(file)));
}
