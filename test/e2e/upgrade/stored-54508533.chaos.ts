import { describeStoredData } from './stored-data.ts';

describeStoredData('54508533', 'embedded');
