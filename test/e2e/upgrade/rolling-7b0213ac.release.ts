import { describeUpgrades } from './rolling.ts';

await describeUpgrades('7b0213ac');
