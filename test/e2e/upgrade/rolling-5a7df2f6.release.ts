import { describeUpgrades } from './rolling.ts';

await describeUpgrades('5a7df2f6');
