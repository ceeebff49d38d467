import { describeStoredData } from './stored-data.ts';

describeStoredData('b42d96ef', 'embedded');
