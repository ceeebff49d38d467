export { PartIndex } from './part-index.ts';
export { PartStore } from './part-store.ts';
