import { NEWEST_COMMIT } from '../old-build.ts';
import { describeSideBySide } from './side-by-side.ts';

await describeSideBySide([NEWEST_COMMIT]);
