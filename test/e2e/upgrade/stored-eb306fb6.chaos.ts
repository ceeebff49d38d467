import { describeStoredData } from './stored-data.ts';
import { describeStoredPartitions } from './stored-partitions.ts';

describeStoredData('eb306fb6', 'embedded');
describeStoredData('eb306fb6', 'kafka');
describeStoredPartitions('eb306fb6');
