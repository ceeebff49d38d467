import { NEWEST_COMMIT, OLD_COMMITS } from '../old-build.ts';
import { describeSideBySide } from './side-by-side.ts';

await describeSideBySide(OLD_COMMITS.filter((commit) => commit !== NEWEST_COMMIT));
