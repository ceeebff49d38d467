export { documentsIn, fieldsOf } from './files/documents.ts';
export { findQueries, type QueryFile } from './files/find-queries.ts';
export { Inventory, scrapeIntervalOf, type Seen } from './inventory.ts';
export { type Entries, judgeEntries } from './judge-entries.ts';
export { labelCosts } from './label-costs.ts';
export { proposeEntries } from './propose-entries.ts';
export { hasVariable, readMention, readQuery, type ReadQuery } from './read-query.ts';
