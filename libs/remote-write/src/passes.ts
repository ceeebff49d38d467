/** The ways in which the whole of a body is read. A walk goes over its series. */
export type Pass = 'decompress' | 'walk' | 'compress';

let passes = noPasses();

export function countPass(pass: Pass): void {
  passes[pass]++;
}

/** Returns the passes that this thread has made since the last call. */
export function takePasses(): Readonly<Record<Pass, number>> {
  const taken = passes;
  passes = noPasses();
  return taken;
}

function noPasses(): Record<Pass, number> {
  return { decompress: 0, walk: 0, compress: 0 };
}
