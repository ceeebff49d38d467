import { describeStoredData } from './stored-data.ts';
import { describeStoredPartitions } from './stored-partitions.ts';

describeStoredData('e9a8ea2f');
describeStoredPartitions('e9a8ea2f');
