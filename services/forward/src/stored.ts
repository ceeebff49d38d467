// The encoders and readers of what forward stores, for the migration.
export { readJournal, snapshotPieces, stepsRecord, type Stored } from './aggregates/journal-records.ts';
export { entriesRecord, formChangesRecord, readFormChanges, versionOf } from './aggregates/schedule-records.ts';
export { decodeLanes } from './queue/lane-note.ts';
export { Progress } from './queue/progress.ts';
