export { readNflogSnapshot, readSilencesSnapshot, type SnapshotOutcome } from './read-snapshot.ts';
