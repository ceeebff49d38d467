import { describeStoredData } from './stored-data.ts';

describeStoredData('5a7df2f6', 'embedded');
