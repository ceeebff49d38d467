import { describeStoredData } from './stored-data.ts';

describeStoredData('e9a8ea2f', 'embedded');
