import { describeUpgrades } from './rolling.ts';

await describeUpgrades('3a42f4e');
