import { serveNullSink } from './null-sink.ts';

serveNullSink(Number(process.argv[2]));
