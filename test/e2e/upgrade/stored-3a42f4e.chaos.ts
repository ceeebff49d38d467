import { describeStoredData } from './stored-data.ts';

describeStoredData('3a42f4e', 'embedded');
