export { readNflogSnapshot, readSilencesSnapshot, type SnapshotOutcome } from './read-snapshot.ts';
export { entrySnapshotRecord, silenceSnapshotRecord } from './write-snapshot.ts';
