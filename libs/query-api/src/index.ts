export type { ListedBucket, ListedHistogram, StoreSeries } from './answer.ts';
export { type Answer, type Query, QueryClient, type TooMuch } from './query-client.ts';
export { labelNameText, matcherText, selectorText } from './selector-text.ts';
