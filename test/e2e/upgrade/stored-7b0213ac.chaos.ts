import { describeStoredData } from './stored-data.ts';

describeStoredData('7b0213ac', 'embedded');
