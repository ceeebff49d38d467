export { readNflogSnapshot, readSilencesSnapshot, type SnapshotOutcome, splitSnapshot } from './read-snapshot.ts';
export { entrySnapshotRecord, silenceSnapshotRecord } from './write-snapshot.ts';
