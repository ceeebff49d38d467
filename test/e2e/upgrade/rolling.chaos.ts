import { NEWEST_COMMIT } from './old-build.ts';
import { describeUpgrades } from './rolling.ts';

await describeUpgrades(NEWEST_COMMIT);
