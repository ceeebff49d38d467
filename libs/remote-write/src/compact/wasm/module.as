// The exports that `columns.ts` calls.
export { pack, packedRoom } from './pack';
export { unpack } from './unpack';
