import { describeUpgrades } from './rolling.ts';

await describeUpgrades('b42d96ef');
